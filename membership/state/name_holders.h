// Applies the rule for names (membership/parts/names.h): keeps Member::superseded up to date, and tells the services
// and the operator when a name passes to another member.
//
//  * A sync or the stored member list can bring the claim of a member that crashed long ago. So a member that this node
//    has just learnt of, and has not heard, wins no name against another that may answer. Until it is heard or fails
//    its first probe, and for kPatience probe periods at most, the name stays with a holder that answers, or has none.
//  * A member that is Alive when it gains a name gets a notice under that name.
//  * Syncs tell newcomers nothing of a holder that has left. So its dead namesakes are omitted too (reaper.h), or a
//    newcomer would take one of them for the holder.
//
// Cost: a member without a namesake costs one bit test. Otherwise O(namesakes) for each change, and once a period.
#pragma once

#include "membership/parts/needs.h"

#include <vector>

namespace quorumor {

class NameHolders {
 public:
  static constexpr int kPatience = 5;
  static constexpr const char* kGainedName = "it holds its name now";

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, UsesSnapshot, UsesOutputs, UsesServices>;

  explicit NameHolders(const Needs& needs) : s_(needs) {}

  // Call these two around the notices of a change of the member. A notice has the member's name if the member gains the
  // name, and also if it loses the name to one that does not answer. `says_alive`: the notice is member_alive.
  void before_notice(Member& member, bool says_alive);
  void on_change(Member& member);
  // The member is new, or has another credential, which may have another name.
  void on_credential(Member& member);
  // The member is about to leave the table, and the services have dropped its data.
  void release(Member& member);
  // Decides all shared names again, because no hook reports the end of kPatience or every other input of the rule.
  void on_period();
  // The former holders that must be forgotten before this member, so that its name does not fall back to them.
  std::vector<Member*> former_holders(const Member& member) const;

 private:
  // True while this node waits to learn whether a member that it has never heard still runs.
  bool is_awaited(const Member& member) const noexcept;
  bool is_undecided(std::span<Member* const> namesakes, const Member& best) const;
  // Decides which of the members with this member's name hold it. The caller reports `already_announced` as alive
  // itself, so that member gets no second notice. It may be nullptr.
  void assign_name(Member& member, const Member* already_announced);
  void set_superseded(Member& member, bool superseded, const Member* already_announced);

  Needs s_;
};

}  // namespace quorumor
