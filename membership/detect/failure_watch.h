// Carries out the steps that each member's silence calls for (membership/parts/peers/silence.h), and looks for silent
// members that nobody reports.
//
// The *sweep* checks members that have no silence yet. A *recall* is a ping to a failed member.
//
// Rules (W is the shortest suspicion window):
//  * A member that stays Suspect or Unreachable, and is not heard, is checked until it has failed.
//  * A miss that no relay answered, or a second miss of a stable member that nobody accuses, buys kSweepEach probes of
//    the members unheard for longest. So the sweep grows while probes keep failing. If no relay answers such a probe
//    either, or this process was paused, gossip about crashes may be lost, and the sweep covers kSweepWide members.
//  * The probe cycle stalls on silent members, for up to 8 periods each. While it gets fewer than one answer in two
//    periods, this node makes up the difference with probes of the members unheard for longest. So neither earlier
//    crashes nor local health keep it from finding the next crash. Answers of members with a newer key do not count,
//    because this node cannot use the accusations that they gossip.
//  * These sweeps include a member whose addresses have not arrived within 4 W. Each of its probes is a miss.
//  * When a failed member answers, this node pings up to kRecalls other failed members: a partition may have healed.
//
// Local health slows none of these probes. With the defense off every member may accuse, and only dead members are
// failed.
//
// An attacker can still: make a member fail at this node by blocking all paths between the two, or by flooding either.
// Bound: kProbesPerPeriod probes and kRecalls pings per period. In triage
// (membership/load/triage.h) these probes have a smaller budget, and also serve as verifications.
#pragma once

#include "membership/detect/probes.h"
#include "membership/state/transitions.h"

#include <algorithm>
#include <vector>

namespace quorumor {

class FailureWatch {
 public:
  static constexpr std::size_t kProbesPerPeriod = 32;  // as many as may dial at once with the default streams_max
  static constexpr std::size_t kSweepEach = 4;
  static constexpr std::size_t kSweepWide = 64;
  static constexpr std::size_t kRecalls = 32;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSampler, UsesTable,
                                UsesContacts, UsesPolicy, ReadsServices>;

  FailureWatch(const Needs& needs, Probes& probes, Transitions& transitions)
      : s_(needs), probes_(probes), transitions_(transitions) {}

  // A probe of the member got no answer. `doubts`: that probe may lead to an accusation.
  void on_missed(Member& member, const ProbeResult& result, bool doubts);
  // The same for a member that cannot be probed.
  void count_miss(Member& member, bool doubts);
  void on_cycle_answered() noexcept { cycle_credit_ = std::min(cycle_credit_ + 2, kCycleCreditMax); }
  // Starts probing the member, unless that is under way.
  void watch(const Member& member);
  // True if no frame of the member has arrived within W.
  bool is_unheard(const Member& member) const;
  void on_period();
  // This process was paused. Its misses may be its own fault, so every silence starts again.
  void on_gap();

 private:
  static constexpr unsigned kCycleCreditMax = 8;  // periods; a few misses in a row are no stall
  bool is_address_overdue(const Member& member) const;
  SilenceStep step_of(const Member& member, const Silence& silence) const;
  bool may_probe() const;
  void probe(Member& member, ProbeKind kind);
  void widen_sweep();
  void sweep();
  void recall();

  Needs s_;
  Probes& probes_;
  Transitions& transitions_;
  Instant period_at_;                        // when the last period began
  std::size_t probes_begun_ = 0;             // in this period
  unsigned cycle_credit_ = kCycleCreditMax;  // an answered cycle probe adds two, and each period uses one
  Member::Slot next_turn_ = 0;               // the least slot that a probe may go to
  std::size_t sweep_left_ = 0;
  // Unused probes of the sweep expire at `sweep_until_`. The next wide sweep may begin at `widen_at_`.
  Instant sweep_until_, widen_at_;
  std::uint64_t recoveries_seen_ = 0;
  PerMember<Instant> recall_at_{s_.table};
  std::vector<Member*> unheard_;  // scratch
};

}  // namespace quorumor
