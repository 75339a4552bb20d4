// Chooses the members that stay in a new term, and their new credentials: a pure function.
//
// * A planned succession trusts the node, and starts from the ledger plus all that the node can teach it.
// * After a leak only the ledger counts. Any other member stays only under a name and a key that the operator gives. It
//   takes nothing but its id from the node, and its draws if the operator makes it a keymaster. The operator can
//   give these too.
// * Revoked and convicted members never stay. Expired and force-left ones stay only if the operator names them.
#pragma once

#include "pki/succession/proposal_input.h"

namespace quorumor {

struct LeftOutMember {
  Credential credential;
  std::string reason;
  bool can_be_kept = false;
};

struct MemberChoice {
  Ledger ledger;  // of the new authority
  std::vector<LeftOutMember> left_out{};
  std::vector<std::string> warnings{};  // one line each
};

// `former`: nullptr if its ledger is lost. Ensures: a keymaster with enough draws stays.
Fallible<MemberChoice> choose_members(const NodeReport& node, const Ledger* former, const TermWishes& wishes,
                                      WallTime now, Rng& rng);

}  // namespace quorumor
