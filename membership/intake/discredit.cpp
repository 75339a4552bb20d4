#include "membership/intake/discredit.h"

#include "membership/load/triage.h"

#include <utility>

namespace quorumor {

bool Discredit::is_discredited(const Member& accuser) const noexcept {
  return !refuted_[accuser].allows(s_.now, kForgiveness, kForgiveness.burst() - kTolerated + 1);
}

bool Discredit::is_in_doubt(const Member& subject) const {
  return subject.state != MemberState::alive || subject.is_failed() || s_.contacts.has_missed(subject) ||
         s_.services.get<Triage>().is_on();
}

bool Discredit::applies(const Member& subject, const Member& accuser) const {
  return &subject != s_.self && &accuser != s_.self && s_.policy->probes_itself() && is_discredited(accuser) &&
         !is_in_doubt(subject);
}

bool Discredit::is_worth_withholding(const Member& subject, const Witness& witness) const {
  return s_.policy->judge(subject.id(), std::span(&witness, 1), /*muted=*/{}).counting > 0;
}

const Witness* Discredit::find(const Member& subject, const NodeId& accuser) const noexcept {
  for (const auto& record : withheld_[subject]) {
    if (record->witness.accuser == accuser) return &record->witness;
  }
  return nullptr;
}

// Records of former observers and of retired epochs go first, so that they cannot pile up.
void Discredit::withhold(const Member& subject, std::shared_ptr<Bearer> record) {
  Records& withheld = withheld_.own(subject);
  std::erase_if(withheld, [&](const auto& other) {
    return other->witness.accuser == record->witness.accuser || !is_worth_withholding(subject, other->witness);
  });
  if (withheld.size() < kWithheldMax) withheld.push_back(std::move(record));
}

Discredit::Records Discredit::release(const Member& subject) {
  if (!withholds(subject)) return {};
  Records& withheld = withheld_.own(subject);
  if (!is_in_doubt(subject)) {
    witnesses_ = subject.evidence().witnesses();
    for (const auto& record : withheld) witnesses_.push_back(record->witness);
    if (!s_.policy->judge(subject.id(), witnesses_, /*muted=*/{}).condemned) return {};
  }
  return std::exchange(withheld, {});
}

void Discredit::charge(const NodeId& accuser) {
  if (const Member* const member = s_.table.find(accuser)) refuted_.own(*member).take(s_.now, kForgiveness);
}

void Discredit::on_believed(const Member& subject, const Witness& witness) {
  if (!is_in_doubt(subject) && !is_worth_withholding(subject, witness)) charge(witness.accuser);
}

void Discredit::on_new_claim(const Member& subject, bool refutes) {
  if (refutes) {
    for (const Witness& witness : subject.evidence().witnesses()) charge(witness.accuser);
    for (const auto& record : withheld_[subject]) charge(record->witness.accuser);
  }
  if (withholds(subject)) withheld_.own(subject) = Records();
}

}  // namespace quorumor
