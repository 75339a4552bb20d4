// Exchanges rings over streams, between members that have authenticated each other (docs/protocol/gossip.md). So a
// member that missed any number of rotations, or lost its ring, returns with its credential alone, without an operator.
#pragma once

#include "services/sync/foreign_exchange.h"
#include "services/sync/testimony.h"

namespace quorumor {

using RingTaking = Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsSelf, UsesRing, ReadsTable, ReadsContacts,
                         ReadsVerdicts, UsesQueue, UsesCounters, ReadsJoined, UsesGrafts, UsesPace, UsesProvisional,
                         UsesForeign, UsesOutputs, UsesEffects, ReadsServices>;

// Takes what is new in a peer's ring. Every announcement must be signed under a credential of our authorities with the
// keymaster role, and this node must hold every revocation that it names (a peer sends its revocations first). An empty
// ring adopts the peer's ring; any other merges it, even a ring from disk before this node has joined. If the chains do
// not meet, this node takes what several members show (grafts.h). What was taken from one giver alone is provisional
// (provisional.h): it is dropped if three others contradict it. Epochs that the giver has retired are only presumed
// retired (keyring.h). A node whose keys a revoked keymaster did not share goes back to the key that the others hold.
//
// A member whose ring is provisional still sends it, marked as provisional: members that need three witnesses for the
// chain do not count it as one.
// False if anything in the ring is invalid (nothing after that is taken).
bool accept_ring(const RingTaking& state, const RingView& ring, const NodeId& giver = {});

// The number of witnesses that this node needs for an epoch that does not extend its chain.
std::size_t needed_to_graft(const RingTaking& state) noexcept;
// After accept_ring: the oldest live epoch of that ring for which this node seeks witnesses.
std::optional<Digest> lacks_witnesses(const RingTaking& state, const RingView& theirs);
// Counts a witness. The chain changes only when a ring brings the key. Requires: the testimony is verified, and has a
// nonce that this node drew at `asked_at`.
void accept_testimony(const RingTaking& state, const Testimony& testimony, Instant asked_at);

}  // namespace quorumor
