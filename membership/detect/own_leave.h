// This node's own leave, in two steps. Each waits for the services (Service::delays_leave).
//
//  1. The claim says that this node leaves. Before that, services hand over their data to *heirs*: random members that
//     answer, of which one more is drawn every kHeirEvery. That may take 60 % of leave_linger. A service takes nothing
//     new after this step, because it could not hand that over.
//  2. The process may end (Event::left) once three members, or all, have acknowledged that claim, or leave_linger is
//     over. Until then some members are pinged with the claim every kPingAgain.
//
// membership/parts/services/leave_confirmations.h says when a handover is confirmed.
//
// An attacker can still: confirm data that it drops, and so end the wait.
#pragma once

#include "membership/detect/probes.h"
#include "membership/state/self_claim.h"

namespace quorumor {

class OwnLeave {
 public:
  static constexpr std::size_t kAcksEnough = 3;
  static constexpr std::size_t kHeirsMax = 8;
  static constexpr Duration kPingAgain = 100ms, kHeirEvery = 200ms;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSampler, ReadsTable,
                                ReadsContacts, ReadsJoined, UsesLeaving, ReadsLive, ReadsServices, UsesOutputs>;

  OwnLeave(const Needs& needs, SelfClaim& self, Probes& probes) : s_(needs), self_(self), probes_(probes) {}

  void begin();  // does nothing if the leave has begun
  // A ping was acked by a member that knows this node's current claim.
  void on_ack(const Member& from);
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  bool is_delayed(LeaveStep step) const noexcept;
  void draw_heir();
  void hand_over();

  Needs s_;
  SelfClaim& self_;
  Probes& probes_;
  std::optional<Instant> until_;     // nullopt: the leave has not begun, or is done
  std::optional<Instant> claim_by_;  // set until the claim says that this node leaves
  Instant ping_at_, draw_at_;
  boost::container::static_vector<NodeId, kHeirsMax> heirs_;  // oldest first
  boost::container::static_vector<NodeId, kAcksEnough> acked_;
};

}  // namespace quorumor
