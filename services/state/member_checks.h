// Decides which results of members' health checks this node shows, and reports their changes to applications in
// notices. This process has *met* a member once it has heard the member, or has seen its claim change (`Member::met`).
//
//  * The results travel with the member's state (state_image.h). This node's own results are those of its last head, so
//    all members see the same sequence, at the same limited rate.
//  * A check is passing only while the process that signed the result is the member's newest process, and is neither
//    failed nor gone. Otherwise it is failing, so no result outlives the process that can correct it.
//  * No notice says "passing" before this node has met the member, which may be long dead. The notice waits instead of
//    saying "failing", so that a restart of this node drains no backend.
//  * A superseded member has no results, and neither has a member whose results are malformed. A check that an
//    [[allow]] rule (an access rule in this node's configuration) refuses has none either.
//  * The end of a member's results is reported under its name. If another holder of the name has results, the end is
//    reported under the id, and those results are reported again.
//
// Bound: kChecksMax results for each member. An attacker can still: lie about its own checks.
#pragma once

#include "services/state/state_store.h"

#include <set>

namespace quorumor {

class MemberChecks {
 public:
  MemberChecks(const ServiceHost& host, const StateStore& store)
      : s_(host), store_(store), access_(host.services.get<Access>()) {}

  CheckResults results(const Member& member) const;
  // The member or its state may have changed. The notice follows at the end of the call.
  void mark_dirty(const NodeId& id);
  // Tells the access service of each check that an [[allow]] rule refuses. Call it when the member's results change.
  void note_refusals(const Member& member);
  void on_erase(const Member& member) { report_if_changed(member, {}); }
  // No hook tells of a first meeting, so the timer looks for it.
  void on_timer();
  void on_call_end();

 private:
  CheckResults unfiltered_results(const Member& member) const;
  void report_if_changed(const Member& member, CheckResults current);
  void push_notice(const Member& member, std::string name, CheckResults results);

  Needs<ReadsTable, UsesOutputs> s_;
  const StateStore& store_;
  Access& access_;
  std::map<NodeId, CheckResults> reported_;  // the results in each member's last notice, unless they were empty
  std::set<NodeId> dirty_;                   // members to examine at the end of this call
  std::set<NodeId> unmet_;                   // members whose notice waits until this node has met them
};

}  // namespace quorumor
