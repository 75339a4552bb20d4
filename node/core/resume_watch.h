// Notices that this process may have been copied while it ran: a virtual machine that is set back to a snapshot, or a
// suspended machine, goes on where it stood, and its wall clock jumps, or is slewed, as soon as it is corrected. The
// copy has the session key, the generation and the randomness of the process that went on meanwhile, so it must take
// new ones (NodeCore::resume).
//
// Rule: within kSpan, the wall clock has moved by kMoved more, or less, than the monotonic clock. Somebody who sets the
// clock by hand causes the same: that costs one generation.
//
// Not noticed: a machine that is set back and whose clock nobody corrects; and for some seconds one whose clock is
// slewed.
#pragma once

#include "base/time.h"

#include <optional>

namespace quorumor {

class ResumeWatch {
 public:
  static constexpr Duration kMoved = std::chrono::seconds{2};
  static constexpr Duration kSpan = std::chrono::minutes{1};  // NTP slews 30 ms in that time, chrony up to 5 s

  // Call before each use of the core. True if this process must not go on as it was.
  bool look(Instant now, WallTime wall) noexcept {
    const Duration apart = wall.time_since_epoch() - now.time_since_epoch();
    if (!since_) begin(now, apart);
    const Duration moved = apart - apart_;
    const bool has_moved = moved >= kMoved || moved <= -kMoved;
    if (has_moved || now >= *since_ + kSpan) begin(now, apart);
    return has_moved;
  }

 private:
  void begin(Instant now, Duration apart) noexcept {
    since_ = now;
    apart_ = apart;
  }
  std::optional<Instant> since_;
  Duration apart_{};  // the two clocks, then
};

}  // namespace quorumor
