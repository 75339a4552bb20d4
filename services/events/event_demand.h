// Measures how fast this node's application tries to send events, so that a refusal can name the order that would admit
// them. A *run* is the attempts since the rate limit was last unused.
#pragma once

#include "membership/parts/budgets.h"

#include <string>

namespace quorumor {

class EventDemand {
 public:
  void on_attempt(Instant now, bool is_limit_unused) noexcept {
    if (is_limit_unused || attempts_ == 0) {
      since_ = now;
      attempts_ = 0;
    }
    ++attempts_;
  }

  // One line with the present limit and the lowest order that admits the run. A run of less than a second needs only
  // the order's burst, and a longer one its rate.
  std::string refusal(Instant now, Crowd crowd) const;

 private:
  Instant since_;
  std::uint64_t attempts_ = 0;
};

}  // namespace quorumor
