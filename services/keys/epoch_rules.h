// Rules for when one epoch may follow another at this node. They are the same for gossip, streams and this node's own
// announcements. Rules that need only the ring (the chain, signed times, parameters) are in crypto/keys/keyring.h; the
// rules here need a clock or the authority's revocations.
//
//  * An announcement waits until this node holds every revocation that it names. Why: a node that lacks one could give
//    keys to a revoked member. If a named revocation does not exist, only that announcement waits in vain (epochs.h).
//  * An epoch that names the revocation of its predecessor's signer is exempt from the minimum interval. This can
//    happen only once per signer, because a revoked signer's later announcements do not count.
//  * If the predecessor is signed ahead of this node's clock, the interval starts when this node took the predecessor.
//    So if all clocks jumped ahead and came back, the next rotation waits for one interval, not for the length of the
//    jump.
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

// How far ahead of this node's clock an announcement may be signed.
inline constexpr std::chrono::minutes kSignedAheadMost{10};

// True if this node knows every revocation that the announcement names. A post-quantum epoch also needs the order
// for that feature, so that no keymaster can cut off the members that lack it.
bool holds_revocations(const Verdicts& verdicts, const Announcement& announcement) noexcept;
// True if the credential that the announcement is signed under is revoked, or its key convicted.
bool is_signer_out(const Verdicts& verdicts, const Announcement& announcement) noexcept;
// True if it is revoked: an announcement can name that.
bool is_signer_revoked(const Verdicts& verdicts, const Announcement& announcement) noexcept;
// True if the announcement was signed after that revocation, by more than clocks may differ. Then it does not count,
// whatever time its signer states and however many members show it.
bool is_signed_when_out(const Verdicts& verdicts, const Announcement& announcement);
// True if the credential that the announcement is signed under, with this key, still counts. False if this node knows
// that it is revoked, that its owner has another key since, or that its owner is no longer a keymaster.
bool is_signer_heeded(const Needs<ReadsTable, ReadsVerdicts>& state, const Announcement& announcement,
                      const PublicKey& identity) noexcept;
// How long the minimum interval after `before` (held, with this digest) still forbids another epoch; never negative.
Duration interval_left(const Needs<ReadsClock, ReadsPace>& state, const Announcement& before, const Digest& digest);
// The exemptions from the minimum interval, for Keyring::offer and bridge. Keeps references to the parts in `state`.
Keyring::Excuse excuse_of(const Needs<ReadsClock, ReadsPace, ReadsVerdicts>& state);
// The longest minimum interval of the epochs whose keys are held: a keymaster must not relax its own limit by an
// announcement.
Duration strictest_interval(const Keyring& ring) noexcept;
// By how much the announcement is signed further ahead of this node's clock than kSignedAheadMost; zero if it is not.
Duration ahead_of_clock(const Needs<ReadsClock>& state, const Announcement& announcement) noexcept;
// How long the pace (epoch_pace.h) makes an epoch wait. Zero: no wait, or this node took the epoch before and replaced
// it since. `is_newest`: the caller has no reason to expect a successor.
Duration pace_left(const Needs<ReadsClock, ReadsRing, ReadsPace>& state, const Announcement& announcement,
                   const Digest& digest, bool is_newest);
// Called when the ring has taken an announcement: charges it to its signer's pace, and spreads it. An epoch that had
// been replaced and is taken again is spread only within a minute of its first taking (others may lack it too), so that
// no epoch circulates for ever.
void note_taken(const Needs<ReadsClock, ReadsRing, UsesQueue, UsesCounters, UsesPace>& state,
                const SignedAnnouncement& taken);
// The held revocations that known epochs have named, but no epoch in the chain of the newest key. They exclude nobody
// from that key.
std::vector<Digest> revocations_off_chain(const Keyring& ring, const Verdicts& verdicts);
// True if an epoch that named one of those has lost a fork against the newest key. Later epochs do not count, because
// their keys may be on the way.
bool has_missed_revocation(const Keyring& ring, const Verdicts& verdicts);
// The revocations that the next epoch names: the newest ones, those off the chain, and that of the newest key's signer.
// Requires: the ring has a key.
std::vector<Digest> revocations_to_announce(const Keyring& ring, const Verdicts& verdicts);

}  // namespace quorumor
