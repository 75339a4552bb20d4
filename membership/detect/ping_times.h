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
#include <utility>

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
  // Returns the ping that an ack answers, and forgets it.
  std::optional<Ping> take(const NodeId& from, Sequence sequence) noexcept {
    Ping& kept = place_of(sequence);
    if (kept.sequence != sequence || kept.target != id_prefix(from)) return std::nullopt;
    return std::exchange(kept, {});
  }
  void clear() noexcept { pings_ = {}; }

 private:
  Ping& place_of(Sequence sequence) noexcept { return pings_[(sequence.value >> ReturnPath::kTokenBits) % kKept]; }

  std::array<Ping, kKept> pings_{};
};

}  // namespace quorumor
