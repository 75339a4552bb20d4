// The one rule that says which member a name means (docs/protocol/identity.md, "Names"). Several members share a name
// when a machine without a disk starts again, or when a machine is replaced. One of them holds the name, and the others
// are superseded. In order:
//
//  1. An invited member never holds the name of a member that has a role and is not evicted.
//  2. A member that answers goes before one that does not.
//  3. Of those that answer, the authority's newest credential wins. If all are invited, the newest admission wins.
//     Under a shared secret all that answer hold the name.
//  4. Of those that do not answer, the one that was admitted or started last wins.
//
// The rule reads only signed records and whether a member answers, so nodes that agree on those agree on the holder.
// NameHolders (membership/state/name_holders.h) applies it and calls Service::on_name. The functions here read its
// results and allocate nothing, except for reported_name.
//
// An attacker with an invitation can still take the name of a member without a role while that member is down. With a
// keymaster's key as well, it gets the name of an invited member that answers.
#pragma once

#include "membership/parts/needs.h"

#include <string>
#include <string_view>

namespace quorumor {

// True if another member holds this member's name. O(1).
inline bool is_superseded(const Needs<ReadsTable>& /*node*/, const Member& member) noexcept {
  return member.superseded;
}

// The member that the name means; nullptr if no member has it. Of several holders it is the newest. O(members): it
// compares a 16-bit hash of each member's name.
const Member* holder_of(const Needs<ReadsTable>& node, std::string_view name) noexcept;
// The member with this id in hex, or else the holder of this name.
const Member* find_by_name_or_id(const Needs<ReadsTable>& node, std::string_view word);
// True if the member holds its name together with another, which happens only under a shared secret.
bool shares_name(const Needs<ReadsTable>& node, const Member& member) noexcept;

// The member's name in events, messages and answers. A superseded member is reported under its id in hex.
std::string reported_name(const Member& member);

// True if the member is not gone, and has not failed. One that this node has not probed yet counts as answering.
bool may_answer(const Member& member) noexcept;
// The best of all members that share a name. Requires: at least one member.
const Member& choose_holder(std::span<Member* const> namesakes) noexcept;

}  // namespace quorumor
