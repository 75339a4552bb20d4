// A limit in bytes per second that holds for any window of one second: a bucket (base/gcra.h) from which an
// eighth of the allowance may be spent at once, and which is refilled at seven eighths per second. The caller asks for
// a whole datagram, and then reports its actual size. Pure; rounds against the caller.
#pragma once

#include "base/gcra.h"
#include "wire/limits.h"

namespace quorumor {

class ByteBudget {
 public:
  // Requires: 2 * limits::kDatagram <= bytes_a_second <= 10^9.
  explicit ByteBudget(std::size_t bytes_a_second) : ByteBudget(bytes_a_second, at_once(bytes_a_second)) {}

  // The instant from which a whole datagram may be sent.
  Instant ready_at() const noexcept { return spent_.ready_at(rate_, limits::kDatagram); }
  bool is_ready(Instant now) const noexcept { return now >= ready_at(); }
  // Requires: is_ready(now); at most a datagram.
  void spend(Instant now, std::size_t bytes) noexcept { spent_.take(now, rate_, static_cast<std::uint32_t>(bytes)); }

 private:
  static std::size_t at_once(std::size_t bytes_a_second) { return std::max(bytes_a_second / 8, limits::kDatagram); }
  ByteBudget(std::size_t bytes_a_second, std::size_t burst)
      : rate_(static_cast<std::uint32_t>(bytes_a_second - burst), 1s, static_cast<std::uint32_t>(burst)) {}

  Rate rate_;
  Gcra spent_;
};

}  // namespace quorumor
