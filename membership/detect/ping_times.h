// Remembers when the pings of recent probes were sent. A queue can hold an ack for longer than its probe lasts, and
// such an ack is the sign of a congested link (membership/load/congestion.h).
//
// Bound: kKept pings. A ping replaces the one whose sequence is kKept older.
#pragma once

#include "base/time.h"
#include "membership/detect/return_path.h"

#include <array>
#include <cstdint>
#include <optional>

namespace quorumor {

class PingTimes {
 public:
  static constexpr std::size_t kKept = 128;

  struct Ping {
    std::uint64_t target = 0;  // its id_prefix
    Sequence sequence;
    Instant sent_at;             // of its latest copy, because the ack may answer that one
    bool is_cycle = false;       // of the probe cycle, and not of a visit to another zone
    bool is_first_hand = false;  // no third member is on its path, or its probe has failed on several routes
  };

  void note(const Ping& ping) noexcept { place_of(ping.sequence) = ping; }
  void on_failed(Sequence sequence) noexcept {
    if (Ping& kept = place_of(sequence); kept.sequence == sequence) kept.is_first_hand = true;
  }
  bool is_sent_before(Sequence sequence, Instant at) const noexcept {
    const Ping& kept = pings_[index_of(sequence)];
    return kept.sequence == sequence && kept.sent_at < at;
  }
  // Returns the ping that an ack answers, once. Its time stays known, because each copy of the ping gets an ack.
  std::optional<Ping> take(const NodeId& from, Sequence sequence) noexcept {
    Ping& kept = place_of(sequence);
    if (kept.sequence != sequence || kept.target != id_prefix(from)) return std::nullopt;
    const Ping out = kept;
    kept.target = 0;
    return out;
  }
  void clear() noexcept { pings_ = {}; }

 private:
  static std::size_t index_of(Sequence sequence) noexcept { return (sequence.value >> ReturnPath::kTokenBits) % kKept; }
  Ping& place_of(Sequence sequence) noexcept { return pings_[index_of(sequence)]; }

  std::array<Ping, kKept> pings_{};
};

}  // namespace quorumor
