// Handles foreign chains that members show in their rings (foreign_chains.h).
//
// Case: two halves of two members each were bootstrapped apart, so no chain has three members that could show it. The
// half with the lesser chain gives way by itself, if nothing is lost and no member is left behind:
//
//  * Every member that this node counts, including silent ones until they lapse, belongs to one of the two halves.
//    This node's half: members that have sent a frame under a key of its chain. The other half: members that have not,
//    and that have shown the greater chain. So members that leave a healthy cluster's chain do not count as its other
//    half.
//  * This node's half has no more members than the other half. So one liar with its own chain cannot move a node whose
//    half has two members, and two liars cannot move a half of three.
//  * All members of this node's half have received the chain from all members of the other half. They state this in
//    the list of links that accompanies their rings, by adding that chain's newest announcement. No other link there
//    extends it, so nodes that do not look for it ignore it.
#pragma once

#include "membership/parts/needs.h"
#include "services/keys/foreign_chains.h"

namespace quorumor {

// The announcements whose keys a peer shows, newest first. Not verified here.
ForeignChains::Links links_of(const RingView& theirs);
// Notes the peer's chain as foreign if it shares no link with this node's ring. Call it after accepting what could be
// taken of the peer's ring. Requires: the ring's entries are verified.
void note_foreign(const Needs<ReadsClock, ReadsRing, UsesForeign>& state, const RingView& theirs, const NodeId& giver);
// True if this node's half gives way to the chain that has this link.
using HalfView = Needs<ReadsSelf, ReadsRing, ReadsTable, ReadsContacts, ReadsForeign>;
bool gives_way_to(const HalfView& state, const Digest& link);
// True if by changing to the chain that has this link, this node would leave behind live members of its own half that
// have not seen the chain yet. Such members hold this node back until kShownMax members have seen the chain, and for
// kForCompany at most, which limits a liar that denies having seen it. Only members whose frames still arrive count.
bool leaves_company(const Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsContacts, ReadsForeign, ReadsServices>& state,
                    const Digest& link);
// Adds to the links of this node's ring, as sent to peers, the foreign chains that this node has seen and would give
// way to.
void add_seen(const HalfView& state, RingView& ring);

}  // namespace quorumor
