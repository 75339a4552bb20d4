// Lets a program that remembers keys across a restart find out which were deleted meanwhile. A node stores no other
// member's state, so after a start it lacks every key at first, and a missing key proves nothing.
#pragma once

#include "crypto/identity/credential.h"
#include "wire/records.h"

#include <string>

namespace quorumor {

class Services;

// Identifies the signed head under which a key had a value.
struct StateMark {
  Generation generation{};
  std::uint64_t version = 0;
  Serial serial{};
  PublicKey signer{};
  friend bool operator==(const StateMark&, const StateMark&) = default;
};

// The mark of the head that this node holds for the owner. All zero if it holds none.
struct ReadStateMark {
  NodeId owner;
  StateMark read(const Services& services) const;
};

// True only with evidence: a head that lacks the key and is not older than the mark, a revocation of the mark's
// credential, or the owner's eviction, removal from the member table, or loss of its name.
struct ReadIsKeyDeleted {
  NodeId owner;
  std::string key;
  StateMark mark;
  bool read(const Services& services) const;
};

}  // namespace quorumor
