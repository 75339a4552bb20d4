// The only place that reads clocks. The core gets two clocks as arguments: a monotonic clock, which drives every timer,
// and the wall clock, which is used only for the validity of credentials. So a jump of the wall clock loses no probe
// and makes no member suspect.
#pragma once

#include "base/time.h"

namespace quorumor {

class Clock {
 public:
  Clock() noexcept : origin_(std::chrono::steady_clock::now()) {}

  // Time since this object was constructed.
  Instant now() const noexcept { return Instant{std::chrono::steady_clock::now() - origin_}; }
  // The same time for the operating system's timers.
  std::chrono::steady_clock::time_point to_steady(Instant at) const noexcept { return origin_ + at.time_since_epoch(); }
  static WallTime wall_now() noexcept {
    const auto since = std::chrono::system_clock::now().time_since_epoch();
    return WallTime{std::chrono::duration_cast<std::chrono::milliseconds>(since)};
  }

 private:
  std::chrono::steady_clock::time_point origin_;
};

}  // namespace quorumor
