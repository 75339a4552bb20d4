// Decides what the root's order for a new term says: a pure function (docs/protocol/authority.md).
//
// A planned succession changes nothing but the authority. After a leak, the order takes no root, feature, parameter or
// view from the node unless the operator names it. The exception is the interval floor, which no rotation can change.
#pragma once

#include "pki/succession/member_choice.h"

namespace quorumor {

struct TermPlan {
  SuccessionHead before;
  SuccessionOrder order;  // as propose_succession takes it
  MemberChoice members;
  ViewPtr view{};                        // null: the term starts without views
  std::vector<PublicKey> former_keys{};  // of authorities and roots; the new authority must have another
  std::vector<std::string> warnings{};   // one line each, those of `members` included
  // The operator's word that a key which a token already holds has signed nothing, not even another proposal.
  bool takes_existing_key = false;
};

// `former`: nullptr if its directory is lost.
Fallible<TermPlan> plan_term(const NodeReport& node, const FormerAuthority* former, const TermWishes& wishes,
                             WallTime now, Rng& rng);
// Signs the credentials, the first view and the order as the new authority.
Fallible<SuccessionPtr> sign_term_plan(const TermPlan& plan, const SigningKey& key);

// Ensures: all signatures are valid, though those of the root may be too few, and
// the first view says of each member what the credential says. `file` is for messages.
Fallible<SuccessionPtr> open_succession(Bytes bytes, const std::string& file);

}  // namespace quorumor
