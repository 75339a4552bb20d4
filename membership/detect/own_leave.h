// This node's own leave: its claim says that it leaves, and its process may end (Event::left) once three members, or
// all, have acknowledged that claim, or leave_linger is over. Until then some members are pinged with the claim every
// kPingAgain.
//
// Service::delays_leave holds up both steps. Before the claim, services hand over their data, because members close
// their channels to a node that has left. That may take 60 % of leave_linger. After the claim, a service may delay the
// end.
#pragma once

#include "membership/detect/probes.h"
#include "membership/state/self_claim.h"

namespace quorumor {

class OwnLeave {
 public:
  static constexpr std::size_t kAcksEnough = 3;
  static constexpr Duration kPingAgain = 100ms;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSampler, ReadsTable,
                                ReadsContacts, ReadsJoined, UsesLeaving, ReadsLive, ReadsServices, UsesOutputs>;

  OwnLeave(const Needs& needs, SelfClaim& self, Probes& probes) : s_(needs), self_(self), probes_(probes) {}

  void begin();  // does nothing if the leave has begun
  // A ping was acked by a member that knows this node's current claim.
  void on_ack(const Member& from);
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  Needs s_;
  SelfClaim& self_;
  Probes& probes_;
  std::optional<Instant> until_;     // nullopt: the leave has not begun, or is done
  std::optional<Instant> claim_by_;  // set until the claim says that this node leaves
  Instant ping_at_;
  boost::container::static_vector<NodeId, kAcksEnough> acked_;
};

}  // namespace quorumor
