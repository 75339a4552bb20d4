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

  // One line with the present limit, the lowest order that lets the run go on, and the lowest that admits it once.
  std::string refusal(Instant now, const Crowd& crowd) const;

 private:
  Instant since_;
  std::uint64_t attempts_ = 0;
};

}  // namespace quorumor
