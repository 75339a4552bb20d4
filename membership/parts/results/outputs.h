// Collects the outputs of one call, with the arena for their datagrams. Both are reserved once, so a call allocates
// nothing in steady state. When either is full, `room()` is false and the sender waits for the next timer.
//
// Writes with before_sending come before all other outputs, whichever machine acted first in the call. So a crash
// between any two outputs never loses what other members have already received.
#pragma once

#include "membership/parts/results/output.h"

#include <memory>
#include <vector>

namespace quorumor {

class Outputs {
 public:
  // The arena is not initialized: a page takes up memory only once a datagram was written to it.
  explicit Outputs(std::size_t most)
      : most_(most), arena_(std::make_unique_for_overwrite<std::byte[]>(most * limits::kDatagram)) {
    list_.reserve(64);
  }

  void begin() noexcept {
    list_.clear();
    first_ = used_ = for_application_ = 0;
  }
  // Room for one more datagram. Events, stream requests and persists always fit (their causes bound their number), so
  // that no transition is lost. Deliveries and results do not count, so that a burst of calls holds back no probe.
  bool room() const noexcept {
    return used_ + limits::kDatagram <= most_ * limits::kDatagram && list_.size() - for_application_ < most_;
  }
  // Bulk data stops at half of the outputs, which leaves the rest for probes.
  bool has_room_for_bulk() const noexcept { return list_.size() - for_application_ < most_ / 2; }
  // Requires: room(). Write the datagram here, then call `transmit` with its size.
  MutableBytes datagram_space() noexcept { return {arena_.get() + used_, limits::kDatagram}; }
  void transmit(const Endpoint& to, std::size_t size) {
    list_.emplace_back(Transmit{to, Bytes(arena_.get() + used_, size)});
    used_ += size;
  }
  void request(const StreamRequest& request) { list_.emplace_back(request); }
  void push(Output output) {
    if (delivery_in(output) != nullptr || std::holds_alternative<OperationNews>(output)) ++for_application_;
    const Persist* const persist = std::get_if<Persist>(&output);
    const bool goes_first = persist != nullptr && persist->before_sending;
    const auto place = goes_first ? first_++ : list_.size();
    list_.insert(list_.begin() + static_cast<std::ptrdiff_t>(place), std::move(output));
  }
  std::span<const Output> list() const noexcept { return list_; }

 private:
  std::size_t most_;
  std::vector<Output> list_;
  std::unique_ptr<std::byte[]> arena_;
  std::size_t used_ = 0;
  std::size_t for_application_ = 0;  // the number of deliveries and results
  std::size_t first_ = 0;  // the number of writes with before_sending, which lead the list and keep their order
};

}  // namespace quorumor
