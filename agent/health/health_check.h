// A [[health_check]] of the agent's configuration, and the rule that turns its runs into a status
// (docs/guide/health.md).
#pragma once

#include "base/time.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

// What a check tests. Exactly one of the three is set.
struct CheckTarget {
  std::vector<std::string> command{};  // as Handler::command
  std::string tcp{};                   // HOST:PORT
  std::string http{};                  // a URL

  bool operator==(const CheckTarget&) const = default;
};

struct HealthCheck {
  static constexpr Duration kDurationMin = 100ms, kDurationMax = 1h;
  static constexpr unsigned kStreakMax = 100;

  std::string name{};
  CheckTarget target{};
  Duration interval = 2s;  // from the end of a run to the start of the next
  Duration timeout = 2s;
  unsigned rise = 2;  // passed runs in a row that make a failing check pass
  unsigned fall = 3;  // failed runs in a row that make a passing check fail

  bool operator==(const HealthCheck&) const = default;
};

// A check is failing until it has risen. Until its first failure or rise, its runs follow each other quickly, so that
// a healthy service is back in use soon after a restart of its agent.
class CheckTally {
 public:
  static constexpr Duration kStartInterval = 250ms;

  // Counts a run. True if the status has changed, or the run is the first to confirm that a new check is failing.
  bool count(const HealthCheck& check, bool has_passed) noexcept {
    if (has_passed == is_passing_) {
      streak_ = 0;
      return std::exchange(is_starting_, false);
    }
    if (++streak_ < (has_passed ? check.rise : check.fall)) return false;
    is_passing_ = has_passed;
    is_starting_ = false;
    streak_ = 0;
    return true;
  }
  bool is_passing() const noexcept { return is_passing_; }
  Duration pause(const HealthCheck& check) const noexcept {
    return is_starting_ ? std::min(check.interval, kStartInterval) : check.interval;
  }

 private:
  bool is_passing_ = false;
  bool is_starting_ = true;
  unsigned streak_ = 0;  // runs in a row that contradict the status
};

}  // namespace quorumor
