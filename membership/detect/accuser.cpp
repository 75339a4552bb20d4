#include "membership/detect/accuser.h"

#include "membership/load/triage.h"
#include "membership/parts/limits/budgets.h"
#include "membership/table/suspicion.h"

#include <algorithm>

namespace quorumor {

bool Accuser::owes(const Member& subject) const {
  if (!subject.core || &subject == s_.self || !may_accuse_now(subject)) return false;
  const EpochList epochs = s_.policy->epochs_to_accuse_under(subject.id());
  if (epochs.empty()) return false;
  const auto& witnesses = subject.evidence().witnesses();
  const bool said = std::any_of(witnesses.begin(), witnesses.end(),
                                [&](const Witness& w) { return w.accuser == s_.id() && w.epochs == epochs; });
  const bool pending =
      std::any_of(pending_.begin(), pending_.end(), [&](const Finding& f) { return f.subject.id == subject.id(); });
  return !said && !pending;
}

bool Accuser::may_accuse_now(const Member& subject) const {
  const Muting& muting = s_.muting[subject];
  if (muting.refutations(s_.id(), s_.now) == 0) return true;
  if (!repeated_.allows(s_.now, budgets::kOwnAccusations)) return false;
  const Duration window = suspicion_timeout_min(s_.config.suspicion_mult, s_.live, s_.config.probe_interval);
  return !muting.is_muted(s_.id(), s_.now) || s_.now - accused_at_[subject] >= window;
}

// Every member verifies and forwards every record, so in triage the findings of several periods share one.
Instant Accuser::next_flush() const {
  const Instant soon = s_.now + std::min(kBatch, s_.config.gossip_interval);
  if (!s_.services.get<Triage>().is_on()) return soon;
  const Duration window = suspicion_timeout_min(s_.config.suspicion_mult, s_.live, s_.config.probe_interval);
  return std::max(soon, flush_at_ + window * 3 / 4);
}

void Accuser::accuse(const Member& subject) {
  if (pending_.size() >= kPendingMost || !owes(subject)) return;
  accused_at_.own(subject) = s_.now;
  if (s_.muting[subject].refutations(s_.id(), s_.now) > 0) repeated_.take(s_.now, budgets::kOwnAccusations);
  const Coordinate& at = subject.core->core.at;
  if (pending_.empty()) flush_at_ = next_flush();
  pending_.push_back({{subject.id(), at.generation, at.incarnation}, s_.policy->epochs_to_accuse_under(subject.id())});
}

// One signature over the findings under the same epochs as the first one's; what has moved on meanwhile is dropped.
void Accuser::sign_some() {
  Accusation a;
  a.accuser = s_.id();
  a.serial = s_.self->credential->credential.serial;
  a.generation = s_.generation;
  const EpochList epochs = pending_.front().epochs;
  a.epochs.assign(epochs.begin(), epochs.end());
  std::erase_if(pending_, [&](const Finding& f) {
    const Member* m = s_.table.find(f.subject.id);
    if (m == nullptr || !m->core || m->core->core.at.generation != f.subject.generation ||
        m->core->core.at.incarnation != f.subject.incarnation) {
      return true;
    }
    // A finding that has waited for its batch is out of date if the member was heard meanwhile.
    const Instant found_at = accused_at_[*m];
    if (s_.now > found_at + kBatch + s_.config.probe_interval && s_.contacts[*m].last_heard > found_at) return true;
    if (f.epochs != epochs || a.subjects.size() == limits::kAccusedSubjects) return false;
    a.subjects.push_back(f.subject);
    return true;
  });
  if (a.subjects.empty()) return;
  std::sort(a.subjects.begin(), a.subjects.end());
  const ByteVector content = encode_accusation(a);
  intake_.accuse(a, join_record(content, s_.identity.sign(SignDomain::accusation, s_.cluster, content)));
}

void Accuser::on_timer() {
  if (pending_.empty() || s_.now < flush_at_) return;
  while (!pending_.empty()) sign_some();
}

std::optional<Instant> Accuser::next_deadline() const {
  if (pending_.empty()) return std::nullopt;
  return flush_at_;
}

}  // namespace quorumor
