#include "services/admission/admission_verdicts.h"

#include "defense/proof/equivocation.h"
#include "membership/parts/cluster_features.h"
#include "membership/parts/twins.h"
#include "membership/spread/rumor_queue.h"
#include "membership/state/signed_by.h"
#include "membership/table/keymasters.h"
#include "services/admission/operations.h"

#include <string>
#include <utility>

namespace quorumor {
namespace {

constexpr RumorKind kAdmissionRumors[] = {kClosureRumor, kRepeatRumor, kLatestAdmissionRumor};

RumorKey closure_key(const Rumor& closure) noexcept {
  RumorKey key = announcement_key(hash("quorumor closure", {closure.content()}));
  key.kind = kClosureRumor;
  return key;
}

// A node without a key does not know the features yet, and gets the verdicts before the keys.
bool lacks_protocol_3(const Needs<ReadsRing, ReadsVerdicts>& own) noexcept {
  return own.ring.newest_with_key() != nullptr && !has_all(cluster_features(own), kProtocol3);
}

std::string repeat_alarm(const Repeat& repeat, const Member* keymaster) {
  const std::string who = keymaster != nullptr ? "the keymaster " + std::string(keymaster->credential->credential.name)
                                               : std::string("a keymaster");
  return who + " has admitted both " + repeat[0].credential.name + " and " + repeat[1].credential.name +
         " under one id, so its share of the invitation is closed; renew the one that should stay with `quorumor "
         "authority renew NAME --from NODEDIR --authority DIR --out FILE`, and revoke the keymaster unless it was "
         "restored from a backup";
}

}  // namespace

constexpr ServiceDeclaration AdmissionVerdicts::kDeclaration{.name = "admission-verdicts",
                                                             .make = make_service<AdmissionVerdicts>,
                                                             .rumors = kAdmissionRumors,
                                                             .counters = kCounters};

AdmissionVerdicts::AdmissionVerdicts(const ServiceHost& host)
    : s_(host), counters_(host.own_counters), revocations_(host.services.get<Revocations>()) {
  revocations_.extend(*this);
}

// A liar may have sent latest admissions before the first key, and older releases cannot read a file that has one.
void AdmissionVerdicts::on_ring() {
  if (!lacks_protocol_3(s_)) return;
  const std::size_t before = s_.verdicts.size();
  s_.verdicts.expire_latest(WallTime::max());
  if (s_.verdicts.size() != before) revocations_.note_change();
}

void AdmissionVerdicts::restore(const Rumor& rumor) {
  if (rumor.kind == kClosureRumor) {
    if (const auto decoded = decode_closure(rumor.content())) hold_closure(decoded.value(), rumor);
  } else if (rumor.kind == kRepeatRumor) {
    if (const auto decoded = decode_repeat(rumor.record)) hold_repeat(*decoded, rumor);
  } else if (rumor.kind == kLatestAdmissionRumor) {
    if (const auto decoded = decode_admission_record(rumor.record)) hold_latest(*decoded);
  }
}

IntakeResult AdmissionVerdicts::take(const Rumor& rumor) {
  if (rumor.kind == kRepeatRumor) return repeat(rumor);
  if (rumor.kind == kLatestAdmissionRumor) return latest_admission(rumor);
  return rumor.kind == kClosureRumor ? closure(rumor) : IntakeResult::refused;
}

std::optional<FurtherVerdicts::Order> AdmissionVerdicts::order_of(Bytes record) const {
  if (!is_signed_record(record)) return std::nullopt;
  const auto decoded = decode_closure(content_of(record));
  if (!decoded) return std::nullopt;
  Order order{closure_key({kClosureRumor, record, {}}), SignDomain::closure, std::nullopt};
  if (admits_protocol_1(s_)) {
    order.error = VerdictError::needs_protocol_2;
  } else if (decoded.value().voids(s_.self->credential->whole().admitted.value_or(Admitted{}))) {
    order.error = VerdictError::own;
  }
  return order;
}

void AdmissionVerdicts::bind(Member& member) {
  if (!member.credential->credential.is_invited) return;
  const Credential credential = member.credential->whole();
  if (credential.admitted) s_.verdicts.note_admission(member.id(), *credential.admitted);
  const bool is_repeated = has_open_repeat(s_.verdicts, credential);
  if (member.credential->credential.is_repeated != is_repeated) {
    HeldCredential marked(credential, member.credential->record);
    marked.credential.is_repeated = is_repeated;
    member.credential = std::move(marked);
  }
}

std::optional<IntakeResult> AdmissionVerdicts::screen(const Proof& proof) const {
  if (is_replaced_by_alarm(proof)) return IntakeResult::known;
  return is_against_twin(proof) ? std::optional(IntakeResult::refused) : std::nullopt;
}

IntakeResult AdmissionVerdicts::hold_closure(const Closure& closure, const Rumor& rumor) {
  const Verdicts::Fit fit = s_.verdicts.judge(closure);
  if (fit == Verdicts::Fit::known) return IntakeResult::known;
  if (fit == Verdicts::Fit::full) return revocations_.refuse_as_full();
  const IntakeResult checked = revocations_.check(SignDomain::closure, rumor);
  if (checked == IntakeResult::accepted) s_.verdicts.add(closure, to_vector(rumor.record));
  return checked;
}

IntakeResult AdmissionVerdicts::closure(const Rumor& rumor) {
  const auto decoded = decode_closure(rumor.content());
  if (!decoded || admits_protocol_1(s_)) return IntakeResult::refused;
  if (const auto held = hold_closure(decoded.value(), rumor); held != IntakeResult::accepted) return held;
  revocations_.note_change();
  s_.queue.push(closure_key(rumor), rumor);
  for (Member* const member : s_.table.all()) {
    if (!member->credential->credential.is_invited) continue;
    revocations_.bind(*member);
    revocations_.apply(*member);
  }
  return IntakeResult::accepted;
}

IntakeResult AdmissionVerdicts::hold_repeat(const Repeat& repeat, const Rumor& rumor) {
  const Verdicts::Fit fit = s_.verdicts.judge_repeat(repeat[0].credential.id);
  if (fit == Verdicts::Fit::known) return IntakeResult::known;
  if (fit == Verdicts::Fit::full) return revocations_.refuse_as_full();
  const IntakeResult checked =
      note_check(s_.counters, is_genuine(s_.authorities, repeat[0]) && is_genuine(s_.authorities, repeat[1]));
  if (checked != IntakeResult::accepted) return checked;
  s_.verdicts.add_repeat(repeat[0].credential.id, repeat[0].admitted, to_vector(rumor.record));
  ++counters_["admissions_repeated"];
  return checked;
}

IntakeResult AdmissionVerdicts::repeat(const Rumor& rumor) {
  const auto decoded = decode_repeat(rumor.record);
  if (!decoded || lacks_protocol_3(s_)) return IntakeResult::refused;
  const Admitted& admitted = decoded->front().admitted;
  const bool was_open = s_.verdicts.repeat_under(grant_of(decoded->front().record)).empty() &&
                        s_.verdicts.closure_over(admitted.invitation, admitted.number).record.empty();
  if (const auto held = hold_repeat(*decoded, rumor); held != IntakeResult::accepted) return held;
  const NodeId& id = decoded->front().credential.id;
  revocations_.note_change();
  s_.queue.push({kRepeatRumor, {}, id}, rumor);
  Member* const member = s_.table.find(id);
  if (member != nullptr) revocations_.bind(*member);
  // A joiner is told of repeats that were settled long ago, and a liar can repeat every number of its share.
  const Member* const keymaster = find_keymaster(s_.table, admitted.keymaster);
  if (member == s_.self || (was_open && (s_.joined || keymaster == s_.self))) {
    Event alarm;
    alarm.kind = kAdmissionAlarm;
    alarm.reason = repeat_alarm(*decoded, keymaster);
    s_.out.push(std::move(alarm));
  }
  return IntakeResult::accepted;
}

IntakeResult AdmissionVerdicts::hold_latest(const AdmissionRecord& admission) {
  const WallTime expired = s_.wall_now() - kClockTolerance;
  const Verdicts::Fit fit = s_.verdicts.judge_latest(admission.admitted);
  if (fit == Verdicts::Fit::known || admission.credential.not_after < expired) return IntakeResult::known;
  s_.verdicts.expire_latest(expired);
  if (fit == Verdicts::Fit::full) return revocations_.refuse_as_full();
  const IntakeResult checked = note_check(s_.counters, is_genuine(s_.authorities, admission));
  if (checked != IntakeResult::accepted) return checked;
  s_.verdicts.add_latest(admission.admitted, admission.credential.not_after, admission.record);
  return checked;
}

IntakeResult AdmissionVerdicts::latest_admission(const Rumor& rumor) {
  const auto decoded = decode_admission_record(rumor.record);
  if (!decoded || lacks_protocol_3(s_)) return IntakeResult::refused;
  if (const auto held = hold_latest(*decoded); held != IntakeResult::accepted) return held;
  revocations_.note_change();
  RumorKey key = announcement_key(hash("quorumor grant", {decoded->admitted.invitation, decoded->admitted.keymaster}));
  key.kind = kLatestAdmissionRumor;
  if (s_.joined) s_.queue.push(key, rumor);
  return IntakeResult::accepted;
}

// Any member can make such a proof from a repeat. Members may hold one from before protocol 3: once the authority has
// revoked its keymaster, the others take it too, so that their digests agree. A node that has not joined may
// not know of protocol 3 yet. It gets a valid proof again with a later sync, unless the proof evicts the node itself.
bool AdmissionVerdicts::is_replaced_by_alarm(const Proof& proof) const {
  if (proof.kind != RumorKind::credential) return false;
  const auto accused = accused_by(proof);
  if (!accused || s_.verdicts.revoked_through(accused->id) >= accused->serial) return false;
  return has_all(cluster_features(s_), kProtocol3) || (accused->id != s_.id() && !(s_.joined && lacks_protocol_3(s_)));
}

// A keymaster that lies can sign a second key for an invited member's id. What that key signs proves nothing against
// the member.
bool AdmissionVerdicts::is_against_twin(const Proof& proof) const {
  const auto accused = decode_credential(content_of(proof.credential));
  if (!accused || !accused.value().admitted) return false;
  const Member* const held = s_.table.find(accused.value().id);
  return held != nullptr && held->credential->credential.identity != accused.value().identity;
}

}  // namespace quorumor
