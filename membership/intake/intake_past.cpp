// What a node has forgotten, and what it remembers from before a restart.
#include "membership/intake/intake.h"

#include <algorithm>
#include <utility>

namespace quorumor {

// By itself a credential says nothing: whoever still holds a forgotten member passes it on before the claim.
bool Intake::passes_over(const NodeId& id, const Rumor& credential) {
  if (returns_ || s_.floors.find(id) == nullptr || s_.floors.is_readmitted(id)) return false;
  passed_over_ = to_vector(credential.record);
  return true;
}

// A forgotten member has returned with an older credential. The kept one enters the table instead, so the next sync
// with the member sends it to its owner.
void Intake::take_kept_credential(const NodeId& id) {
  const ByteVector record = to_vector(s_.floors.credential_of(id));
  if (!record.empty()) count(credential({RumorKind::credential, record, {}}));
}

// True if this is the very claim that was forgotten. Others that have forgotten the member take no claim but a newer
// one. So this node holds it for dead: then it hears of that, and makes one (way_back.h).
bool Intake::end_floor(const Core& core) {
  const Floor* const floor = s_.floors.find(core.id);
  const bool is_as_before = floor != nullptr && floor->at == core.at && !core.leaving;
  s_.floors.erase(core.id);
  return is_as_before;
}

// No news of a member that was forgotten: only a newer claim is, or its own word on a stream that it has proven.
bool Intake::is_below_floor(const Core& offered, const Member* member) const {
  if (member != nullptr && member->core) return false;
  const Floor* const floor = s_.floors.find(offered.id);
  if (floor == nullptr) return false;
  return s_.floors.is_readmitted(offered.id) ? offered.at < floor->at : offered.at <= floor->at;
}

// The claim is newer than what was forgotten. Its credential came just before it, and was passed over.
bool Intake::admit_returned(const Core& offered) {
  if (s_.floors.find(offered.id) == nullptr || passed_over_.empty()) return false;
  const ByteVector record = std::exchange(passed_over_, {});
  const auto of = decode_credential(content_of(record));
  if (!of || of.value().id != offered.id) return false;
  returns_ = true;
  const IntakeResult taken = count(credential({RumorKind::credential, record, {}}));
  returns_ = false;
  return taken == IntakeResult::accepted;
}

void Intake::restore(const SnapshotRecord& record) {
  restoring_ = true;
  const auto signed_size = [](const ByteVector& r) { return r.size() > limits::kSignature; };
  if (signed_size(record.credential)) credential({RumorKind::credential, record.credential, {}});
  if (signed_size(record.core)) core({RumorKind::core, record.core, {}});
  if (!record.body.empty()) body({RumorKind::body, record.body, {}});
  restoring_ = false;
  if (!record.gone || !signed_size(record.core)) return;
  const auto of = decode_core(Rumor{RumorKind::core, record.core, {}}.content());
  Member* const member = of ? s_.table.find(of.value().id) : nullptr;
  if (member == nullptr || !member->core || member == s_.self || member->state != MemberState::unknown) return;
  if (is_revoked(*member)) return;  // Revocations::start says so
  const Duration ago = std::max(s_.wall_now() - record.gone->since, std::chrono::milliseconds{0});
  transitions_.hold_gone(*member, record.gone->state, s_.now - ago);
}

}  // namespace quorumor
