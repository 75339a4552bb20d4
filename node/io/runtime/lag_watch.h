// Logs that this node is overloaded (membership/load/overload.h), at most once a minute.
#pragma once

#include "membership/load/overload.h"

#include <chrono>
#include <optional>
#include <string>

namespace quorumor {

class LagWatch {
 public:
  static constexpr Duration kLogInterval = 1min;

  // Returns the line to log, if one is due. Called every few seconds, so it also reports a lag that has ended since.
  std::optional<std::string> look(Instant now, const Overload& overload) {
    // `recent_lag` is the peak of the last 60 probe periods, and `stalls` counts all stalls so far.
    const Duration lag = overload.recent_lag();
    // `was_slowed` ignores occasional stalls that were too short to extend a timeout.
    if (now < next_log_at_ || !overload.was_slowed() || overload.stalls() == stalls_logged_) return std::nullopt;
    next_log_at_ = now + kLogInterval;
    stalls_logged_ = overload.stalls();
    return "this node is overloaded: repeated stalls caused a lag of up to " +
           std::to_string(std::chrono::ceil<std::chrono::milliseconds>(lag).count()) +
           " ms, which delays failure detection and failover; check the host's load and this process's CPU limit";
  }

 private:
  Instant next_log_at_;
  std::uint64_t stalls_logged_ = 0;
};

}  // namespace quorumor
