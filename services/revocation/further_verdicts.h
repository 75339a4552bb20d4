// Kinds of verdicts that another service defines. They are held in Verdicts and stored in the same file as revocations,
// so that a node never restores one without the others.
//
// AdmissionVerdicts (services/admission) implements this interface for the closures and repeats of invitations.
#pragma once

#include "membership/parts/results/authority_errors.h"
#include "membership/parts/results/intake_result.h"
#include "membership/spread/rumor_queue.h"
#include "membership/table/member_table.h"

#include <optional>

namespace quorumor {

class FurtherVerdicts {
 public:
  // Verifies, holds, applies and spreads a record. Refuses other kinds.
  virtual IntakeResult take(const Rumor& rumor) = 0;
  // Operators publish these orders like revocations. Returns the order's key, or why this node cannot publish it. Empty
  // if the record is not one of them. Checks no signature.
  virtual std::optional<Result<RumorKey, VerdictError>> key_of_order(Bytes record) const = 0;
  // Applies the held verdicts of these kinds to the member's credential, and records the result in the member.
  virtual void bind(Member& member) = 0;
  // Exempts some proofs from evicting, such as one that a twin has signed. Returns the result of taking such a proof,
  // and nothing for any other. Checks no signature.
  virtual std::optional<IntakeResult> screen(const Proof& proof) const = 0;

 protected:
  ~FurtherVerdicts() = default;
};

}  // namespace quorumor
