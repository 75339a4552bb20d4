// Finds out what a change of a member's state rests on, while it still can be found out: accusations lapse with their
// epochs, and ranks change with the members. Each such event carries its cause (membership/parts/results/output.h).
//
// Of a death by a quorum this class keeps the evidence, as it was counted: the signed records and the ranks. So a
// certificate can be made later, also of a member that is back (node/core/certify.h).
//
// Bounds: the last kDeathsMost deaths, one a member; the oldest gives way. Each takes 18 bytes for each ranked observer
// (at most 3m + 3), a copy of the epoch's announcement, and pointers to the accusers' records: 2 KB at 1,000 members.
// Kept in memory only.
#pragma once

#include "membership/parts/needs.h"
#include "membership/state/doubt.h"

#include <deque>

namespace quorumor {

// The records are as the members signed them: content || signature.
struct Death {
  struct Accuser {
    Shared<HeldCredential> credential;
    Shared<HeldCore> core;
    std::shared_ptr<const ByteVector> accusation;
  };
  Instant at;
  Doubt doubt;  // this node's window and its own last probe
  Shared<HeldCredential> credential;
  Shared<HeldCore> core;
  Ballot ballot;
  std::vector<Accuser> accusers;  // those that count, best rank first
  ByteVector announcement;        // of the ballot's epoch
  ByteVector keymaster;           // the credential of who signed the announcement; empty: unknown

  const NodeId& id() const noexcept { return credential->credential.id; }
};

class Causes {
 public:
  static constexpr std::size_t kDeathsMost = 64;

  using Needs = quorumor::Needs<ReadsClock, ReadsRing, ReadsTable, ReadsVerdicts, UsesPolicy>;

  explicit Causes(const Needs& needs) : s_(needs) {}

  // Call before the member's state changes to `state`. `doubt`: this node's doubt of the member; may be nullptr.
  Cause note(const Member& member, MemberState state, const Doubt* doubt);
  // The member's last death by a quorum at this node; nullptr: none since its start, or too long ago.
  const Death* death_of(const NodeId& id) const noexcept;

 private:
  void keep(const Member& member, const Doubt& doubt, Ballot ballot);

  Needs s_;
  std::deque<Death> deaths_;  // oldest first
};

}  // namespace quorumor
