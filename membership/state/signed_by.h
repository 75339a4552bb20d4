// Checks the signatures of rumors: every verification and every forgery is counted here. A member's record is verified
// under the key of the credential that is held of this member.
//
// If a member's key was replaced, an honest member that does not know that yet passes on records signed with the old
// key. This node can neither verify them nor tell them from forgeries. So a record that names a serial below the one in
// force, and does not verify, is dropped without counting as a forgery, and the rest of its datagram is read. A forger
// could name an old serial ten times per datagram; so after one such failed check, further records with old serials are
// dropped unread until the next call of the core (in a stream, until the next record: there, records are bounded).
// The same holds for an invited id with two keys, of which an honest member may hold the other.
#pragma once

#include "membership/parts/needs.h"
#include "membership/parts/results/intake_result.h"

namespace quorumor {

// Counts a verification; returns `accepted` if the signature is `good`, else `forged`.
IntakeResult note_check(Counters& counters, bool good) noexcept;

// `named`: the credential serial that the record names. `refused`: an old serial, and the record does not verify under
// the key in force.
IntakeResult check_signer(const Needs<ReadsCluster, UsesCounters, UsesOldKey>& state, const HeldCredential& signer,
                          Serial named, SignDomain domain, const Rumor& rumor);

// True if two processes run as the keymaster that signed this announcement: nobody can tell which of them it is from,
// so it counts for nothing until the keymaster has a later generation. The keymaster goes on telling it.
bool is_announced_by_copy(const Needs<ReadsTable, ReadsVerdicts>& state, const Rumor& announcement);

}  // namespace quorumor
