// The bundle {credential, authority key, label}, which the authority gives to a node and `quorumor node install`
// installs; and the authority key of a shared-secret cluster.
//
// Bundle: "QBNDL1" | authority key 32 | label str8 | content bytes16 | signature 64. It is not secret.
// A standby authority's bundle (authorities.h) begins with "QBNDL2" and has the endorsements, count u8 | {record
// bytes16} ..., after the label: the authority key is still the root's, and the credential verifies under the root or
// an endorsed key.
// If the cluster has a root, that list also has the term record (Authorities::chain).
// At the end there may be introducers, bytes16: what the node needs for its first join (introducers.h).
#pragma once

#include "crypto/identity/credential.h"
#include "crypto/identity/introducers.h"

namespace quorumor {

struct Bundle {
  PublicKey authority{};  // the root, from which the ClusterId is made
  std::string label;
  SignedCredential credential;
  std::vector<ByteVector> endorsements{};  // empty: issued by `authority` itself
  ByteVector introducers{};                // a record; empty: none

  ClusterId cluster() const noexcept { return make_cluster_id(authority, label); }
  Authorities authorities() const;
  Introducers told() const;  // what the introducers' record says, if it holds
};
inline constexpr std::size_t kBundleMax =
    6 + 32 + 1 + kNameMax + 2 + kCredentialContentMax + 64 + kEndorsementListMax + 2 + kIntroducersRecordMax;

ByteVector encode_bundle(const Bundle& bundle);
// Ensures: the credential verifies under the bundle's own authority and label, or under a key that its endorsements
// name.
Result<Bundle, CredentialError> decode_bundle(Bytes bytes);

// The authority key of a shared-secret cluster: Argon2id over the passphrase, salted with the label. The same
// passphrase and label give the same key on every node. Fails with too_weak if the estimated strength is below 80 bits.
enum class SharedSecretError : std::uint8_t { too_weak, out_of_memory };
Result<SigningKey, SharedSecretError> authority_from_shared_secret(std::string_view passphrase, std::string_view label);
// A conservative estimate in bits: the number of characters times log2 of the number of distinct ones. Repeats,
// sequences, and separators after the first add nothing; a letter among letters of the same case adds 1.75 bits, since
// it may be part of a word.
unsigned estimate_strength_bits(std::string_view passphrase) noexcept;

}  // namespace quorumor
