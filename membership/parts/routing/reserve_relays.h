// The *reserve relays* of a hidden member: open members through which a probe reaches it when the relays that it names
// drop its frames. Both ends compute the same list, so it is in no claim and needs no request. The hidden member keeps
// a NAT mapping open to each of them (membership/paths/own_relays.h).
//
// The share of liars is a share of all members, so most open members may lie. The list is long enough to contain an
// honest member other than the prober, except with a chance of 1 in 10,000. With the default share, that takes four
// members if nearly all are open, and two more than there are liars if few are.
//
// An attacker can still hold the whole list if kReserveRelaysMax cuts it short.
// Cost: one pass over the members. No allocation.
#pragma once

#include "membership/parts/routing/paths.h"

namespace quorumor {

inline constexpr std::size_t kReserveRelaysMax = 64;
using ReserveRelays = boost::container::static_vector<const Member*, kReserveRelaysMax>;

// The length of the list among so many open members, if all `liars` are among them.
std::size_t count_reserve_relays(std::size_t open, std::size_t liars) noexcept;
// Leaves out the relays that the member names, and those without a direct path from this node. Empty if either end has
// no UDP, if the member names no relays, or if the defense is off.
ReserveRelays reserve_relays_of(const Needs<ReadsAddresses, ReadsTable, ReadsContacts, UsesPolicy>& own,
                                const Member& hidden);

}  // namespace quorumor
