// Applies the three kinds of verdict on admissions (admissions.h defines the terms). They are held, stored and spread
// like revocations (services/revocation/revocations.h), which call this service through `FurtherVerdicts`.
//
//  * A closure (wire/closure.h) evicts the invited members that it covers and does not list.
//  * A repeat (wire/admission_records.h) shows that a keymaster has signed one number twice. It raises an alarm and
//    closes that grant. It replaces the proof that would evict the keymaster, because a restore from a backup can cause
//    it too.
//  * A latest admission tells every member how many numbers a keymaster has issued under a grant.
#pragma once

#include "services/revocation/revocations.h"
#include "wire/admission_records.h"
#include "wire/closure.h"

#include <optional>

namespace quorumor {

class AdmissionVerdicts final : public Service, private FurtherVerdicts {
 public:
  static constexpr ServiceCounter kCounters[] = {
      {"admissions_repeated", "Admission numbers that a keymaster has given to two nodes."}};
  static const ServiceDeclaration kDeclaration;

  explicit AdmissionVerdicts(const ServiceHost& host);

  IntakeResult take(const Rumor& rumor) override;
  IntakeResult on_rumor(RumorOffer& offer) override { return take(offer.rumor); }

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsAuthorities, ReadsSelf, UsesTable, UsesVerdicts, UsesQueue,
                                UsesCounters, ReadsJoined, UsesOutputs>;

  // For a closure that an operator publishes: its key in the gossip queue, or why this node cannot publish it. Empty
  // for any other record.
  std::optional<Result<RumorKey, VerdictError>> key_of_order(Bytes record) const override;
  void bind(Member& member) override;
  // The result for a proof that must not evict anybody. Empty for any other proof.
  std::optional<IntakeResult> screen(const Proof& proof) const override;

  IntakeResult take_closure(const Rumor& rumor);
  IntakeResult take_repeat(const Rumor& rumor);
  IntakeResult take_latest_admission(const Rumor& rumor);
  bool is_replaced_by_alarm(const Proof& proof) const;
  bool is_against_twin(const Proof& proof) const;

  Needs s_;
  OwnCounters<kCounters> counters_;
  Revocations& revocations_;
};

}  // namespace quorumor
