// Kinds of verdicts that another service defines. They are held in Verdicts and stored in the same file as revocations,
// so that a node never restores one without the others.
#pragma once

#include "membership/parts/authority_errors.h"
#include "membership/parts/intake_result.h"
#include "membership/spread/rumor_queue.h"
#include "membership/table/member_table.h"

#include <optional>

namespace quorumor {

class FurtherVerdicts {
 public:
  struct Order {
    RumorKey key;
    SignDomain domain{};
    std::optional<VerdictError> error;  // why this node cannot publish it
  };

  // Verifies and holds a record from disk. It runs before any member is restored.
  virtual void restore(const Rumor& rumor) = 0;
  // Verifies, holds, applies and spreads a record. Refuses other kinds.
  virtual IntakeResult take(const Rumor& rumor) = 0;
  // Operators publish these orders like revocations. Empty if the record is not one of them. Checks no signature.
  virtual std::optional<Order> order_of(Bytes record) const = 0;
  // Notes what these verdicts say about the member's credential.
  virtual void bind(Member& member) = 0;
  // The result for a proof that must not evict. Empty for any other proof. Checks no signature.
  virtual std::optional<IntakeResult> screen(const Proof& proof) const = 0;

 protected:
  ~FurtherVerdicts() = default;
};

}  // namespace quorumor
