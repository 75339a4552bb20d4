// Keeps this node's requests to each member below that member's budget for them (membership/parts/budgets.h). After a
// mass failure, many probes ask the few members that are left, which would take this node for a flooder.
//
// A budget shrinks with the number of live members, and the other member may not have noticed the latest failures. So
// this node also counts the members that have failed lately, and kMembersMore. It uses three quarters of the burst.
#pragma once

#include "membership/parts/needs.h"

#include <algorithm>

namespace quorumor {

class RequestPace {
 public:
  static constexpr std::size_t kMembersMore = 6;

  using Needs = quorumor::Needs<ReadsClock, ReadsTable, ReadsQuotas>;

  RequestPace(const Needs& needs, Rate (*budget)(const Crowd&))
      : s_(needs), budget_(budget), rate_(1, 1ms, budget({}).burst() * 3 / 4), pause_(budget({}).time_of(1)) {}

  bool allows(const Member& to) { return s_.quotas.is_lifted() || used_[to].allows(paced_now(), rate_); }
  bool has_half_left(const Member& to) { return used_[to].allows(paced_now(), rate_, rate_.burst() / 2); }
  // False, and nothing is charged, if the request must not be sent.
  bool take(const Member& to) { return s_.quotas.is_lifted() || used_.own(to).take(paced_now(), rate_); }
  // Members go on counting when this node restarts, so a new process begins with the quarter that the last one spared.
  void assume_earlier_process() noexcept {
    refreshed_at_ = s_.now;
    paced_ = Instant{} - rate_.time_of(rate_.burst() * 2 / 3);
  }

 private:
  // The buckets run on a clock of their own, on which a request costs one millisecond. So they keep their share of the
  // burst when the budget's rate changes.
  Instant paced_now() {
    const Duration passed = std::min<Duration>(s_.now - refreshed_at_, 24h);
    const Instant now = paced_ + passed / std::max<Duration::rep>(pause_ / 1ms, 1);
    Crowd crowd = s_.quotas.crowd();
    if (passed < crowd.period) return now;
    const auto is_gone_lately = [](const Member* m) { return !m->counts() && !m->omitted; };
    crowd.live += kMembersMore + static_cast<std::size_t>(std::ranges::count_if(s_.table.unsettled(), is_gone_lately));
    pause_ = budget_(crowd).time_of(1);
    refreshed_at_ = s_.now;
    return paced_ = now;
  }

  Needs s_;
  Rate (*budget_)(const Crowd&);
  Rate rate_;
  Duration pause_;  // between two requests, on the node's clock
  Instant refreshed_at_, paced_;
  PerMember<Gcra> used_{s_.table};
};

}  // namespace quorumor
