// The members that this node probes in turn, sends gossip to and asks, where the setting `view_max` keeps them fewer
// than all. Why: in a cluster of thousands a node would otherwise come to keep keys and replay windows for every other
// member, and a firewall between them a connection for every pair.
//
// The view limits contacts, not knowledge. A node with a view holds all members, ranks the same observers as the
// others, and probes any member that it must judge: when it is hinted, when it verifies, and before it declares a
// death.
//
//  * The view is a Basalt view (defense/sampling/basalt.h) of all members that count. Seeds are secret, and members do
//    not choose their ids: so each has the same chance of a slot, and nobody can tell who has it. What a member sends,
//    and how often, changes nothing.
//  * Each member is in the views of about `view_max` others, and each of those probes it once in `view_max` periods.
//    So a crashed member is probed as soon as without views. It is in nobody's view with a probability of e^-view_max,
//    therefore Config::kViewLeast.
//  * One slot gets a new seed every kPeriods. So each member comes into each view at some time, and no node depends on
//    the same members for ever. A member that no longer counts gives way at the next period.
//  * There is no view while it would hold all members, nor where identities are free: there views must be drawn by
//    network, and then most members of a large network are in nobody's view.
//
// Cost: one pass over the members every kPeriods, and in each period after which a member of the view has gone: a hash
// for each member, and a rank for each slot that is filled anew. A member that begins to count is ranked in all slots.
// Memory: 80 bytes a slot, and a bit a member. Not thread-safe.
#pragma once

#include "defense/sampling/basalt.h"
#include "membership/table/member_table.h"

namespace quorumor {

class PartialView final : BesideTable {
 public:
  static constexpr unsigned kPeriods = 10;

  // `slots`: the most members; 0: there is never a view. The table must outlive this.
  PartialView(const MemberTable& table, std::size_t slots);

  // Once a probe period. `self`: this node's own entry, which is never in the view.
  void on_period(Rng& secret_rng, const Member& self);
  // In order of their slots in the table. Empty: there is no view, and all members are contacted.
  const std::vector<Member*>& members() const noexcept { return members_; }
  bool has(const Member& member) const noexcept;

 private:
  void erase(Member::Slot slot) noexcept override;
  void find_stale();
  void fill(const Member& self);

  const MemberTable& all_;
  std::size_t slots_;
  unsigned periods_ = 0;    // since the last new seed
  std::size_t turn_ = 0;    // the slot that gets the next
  ByteArray<16> secret_{};  // keys the hashes of ids
  Basalt<Member*> view_;
  std::vector<std::size_t> stale_;  // the slots of `view_` that all members are offered to, in the pass under way
  std::vector<bool> offered_;       // by a member's slot in the table: to every slot of the view
  std::vector<Member*> members_;    // of the view, each once
};

}  // namespace quorumor
