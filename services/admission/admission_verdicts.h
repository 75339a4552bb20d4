// Applies the verdicts on admissions (docs/protocol/invitations.md). They are held, stored and spread like revocations
// (services/revocation/revocations.h).
//
//  * A closure (wire/closure.h) evicts the invited members that it covers and does not list.
//  * A repeat (wire/admission_records.h) raises an alarm. It replaces the proof against a keymaster that has signed one
//    number twice.
//  * A latest admission tells every member how many numbers a keymaster has issued under a grant.
//
// Closures need protocol 2, and the other two need protocol 3.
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
  void on_start() override { on_ring(); }
  void on_ring() override;

 private:
  using Needs = quorumor::Needs<ReadsClock, ReadsAuthorities, ReadsSelf, ReadsRing, UsesTable, UsesVerdicts, UsesQueue,
                                UsesCounters, ReadsJoined, UsesOutputs>;

  std::optional<Result<RumorKey, VerdictError>> key_of_order(Bytes record) const override;
  void bind(Member& member) override;
  std::optional<IntakeResult> screen(const Proof& proof) const override;

  IntakeResult closure(const Rumor& rumor);
  IntakeResult repeat(const Rumor& rumor);
  IntakeResult latest_admission(const Rumor& rumor);
  bool lacks(Features feature) const noexcept;
  bool is_replaced_by_alarm(const Proof& proof) const;
  bool is_against_twin(const Proof& proof) const;

  Needs s_;
  OwnCounters<kCounters> counters_;
  Revocations& revocations_;
};

}  // namespace quorumor
