// Proofs of what an honest member does not sign (docs/protocol/quorum.md): two contents that contradict each other, or
// one announcement whose observers its signer has chosen. A proof
// contains the credential that binds the signing key, so anybody who knows the authority's key can check the proof,
// years later and without the cluster. The proof convicts the key, not the credential: another credential for the same
// key is no pardon, one for another key is.
//
// Two contents contradict each other if they are
//  * two different cores of one member at one coordinate (serial, generation, incarnation), with one session key;
//  * two different events of one origin with one generation and sequence;
//  * two different announcements of one signer with one generation, kind and epoch number;
//  * two different admissions of one keymaster with one id. Its next number is on disk before it answers.
// An honest process signs no such pair: every claim raises its incarnation, every event its sequence, and a keymaster
// that could sign a number again takes a later generation first (services/keys/own_announcements.h). A generation is
// on disk before its first use. Two session keys are two processes: a copy that runs by accident is alarming, not a
// lie. So two cores of one generation with different session keys prove that the member was copied, and convict nobody.
// The exception is a renewal: the core with the higher incarnation has the higher key number (wire/claims.h).
//
// An announcement convicts alone if it does not show the link that the credential demands for its hour
// (crypto/keys/draw_chain.h). It must name this very credential.
//
// Pure.
#pragma once

#include "membership/table/verdicts.h"

#include <optional>

namespace quorumor {

// The proof that records (content || signature) make beside the signer's credential, of a lie or of a copy; nullopt if
// they contradict each other in nothing. `kind`: core, event, announcement, or credential for admissions. `other` may
// be empty beside an announcement. Requires: the records decode.
std::optional<Proof> prove(RumorKind kind, Bytes one, Bytes other, Bytes credential);
// Whom the proof shows to have been copied, once its three signatures hold; nullopt if it does not.
std::optional<Copied> copy_of(const Proof& proof);
// The owner of the proof's credential, whatever the proof proves.
std::optional<Conviction> accused_by(const Proof& proof);
// What the signer of a conviction's proof has signed: "two claims at one coordinate".
const char* misdeed(const Proof& proof) noexcept;
// True if only hashing shows whether it convicts.
inline bool is_of_draw(const Proof& proof) noexcept {
  return proof.kind == RumorKind::announcement && proof.second.empty();
}
SignDomain domain_of(const Proof& proof) noexcept;  // of its first two signatures
// The id under which the two stories are signed.
ClusterId context_of(const Proof& proof, const Authorities& authorities) noexcept;
// Whom the proof convicts once its three signatures hold; nullopt if the contents do not contradict each other, or are
// not the credential's owner's. If is_of_draw, this costs up to kDrawLinks hashes: check the signatures first.
std::optional<Conviction> conviction_of(const Proof& proof);
// As conviction_of, with the three signatures checked: for readers that keep no count of checks.
std::optional<Conviction> verify_proof(const Authorities& authorities, const Proof& proof);

}  // namespace quorumor
