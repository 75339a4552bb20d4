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
  static constexpr Duration kSpan = std::chrono::minutes{1};  // in this time ntpd slews up to 30 ms, and chrony 5 s

  // Call before each use of the core. True if the wall clock has jumped, so the driver must call NodeCore::resume.
  bool look(Instant now, WallTime wall) noexcept {
    const Duration offset = wall.time_since_epoch() - now.time_since_epoch();
    if (!span_start_) begin_span(now, offset);
    const Duration moved = offset - offset_at_start_;
    const bool has_moved = moved >= kMoved || moved <= -kMoved;
    if (has_moved || now >= *span_start_ + kSpan) begin_span(now, offset);
    return has_moved;
  }

 private:
  void begin_span(Instant now, Duration offset) noexcept {
    span_start_ = now;
    offset_at_start_ = offset;
  }
  std::optional<Instant> span_start_;
  Duration offset_at_start_{};  // the wall clock minus the monotonic clock
};

}  // namespace quorumor
