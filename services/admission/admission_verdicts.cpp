#include "services/admission/admission_verdicts.h"

#include "defense/proof/equivocation.h"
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

// The key in the gossip queue. announcement_key only serves to make a key from a digest.
RumorKey closure_key(const Rumor& closure) noexcept {
  RumorKey key = announcement_key(hash("quorumor closure", {closure.content()}));
  key.kind = kClosureRumor;
  return key;
}

std::string repeat_alarm(const Repeat& repeat, const Member* keymaster) {
  const std::string who = keymaster != nullptr ? "the keymaster " + std::string(keymaster->credential->credential.name)
                                               : std::string("a keymaster");
  return who + " has admitted both " + repeat[0].credential.name + " and " + repeat[1].credential.name +
         " under one id, so its share of the invitation is closed; renew the one that should stay with `quorumor "
         "authority renew NAME --from EXPORT --authority DIR --out FILE`, and revoke the keymaster unless it was "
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

IntakeResult AdmissionVerdicts::take(const Rumor& rumor) {
  if (rumor.kind == kRepeatRumor) return take_repeat(rumor);
  if (rumor.kind == kLatestAdmissionRumor) return take_latest_admission(rumor);
  return rumor.kind == kClosureRumor ? take_closure(rumor) : IntakeResult::refused;
}

std::optional<Result<RumorKey, VerdictError>> AdmissionVerdicts::key_of_order(Bytes record) const {
  if (!is_signed_record(record)) return std::nullopt;
  const auto decoded = decode_closure(content_of(record));
  if (!decoded) return std::nullopt;
  // A node does not publish the closure that evicts it.
  if (decoded.value().voids(s_.self->credential->whole().admitted.value_or(Admitted{}))) return VerdictError::own;
  return closure_key({kClosureRumor, record, {}});
}

// Tells the verdicts which admission an invited member uses, and marks its credential while a repeat of its id is
// *open*: no closure covers its number yet. A closure *settles* the repeat, because the authority says in it which key
// is genuine. Held credentials are immutable, so the mark needs a copy.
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

// Here and below, a `judge` function says whether the record is new and has room. `admit` then verifies it with the
// given function, or otherwise as an order of the authority.
IntakeResult AdmissionVerdicts::take_closure(const Rumor& rumor) {
  const auto decoded = decode_closure(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const IntakeResult result = revocations_.admit(s_.verdicts.judge(decoded.value()), rumor);
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add(decoded.value(), to_vector(rumor.record));
  if (revocations_.is_restoring()) return result;
  revocations_.spread(closure_key(rumor), rumor);
  for (Member* const member : s_.table.all()) {
    if (!member->credential->credential.is_invited) continue;
    revocations_.bind(*member);
    revocations_.apply(*member);  // evicts the member if `bind` has found a verdict against it
  }
  return IntakeResult::accepted;
}

IntakeResult AdmissionVerdicts::take_repeat(const Rumor& rumor) {
  const auto decoded = decode_repeat(rumor.record);
  if (!decoded) return IntakeResult::refused;
  const Admitted& admitted = decoded->front().admitted;
  const bool was_open = s_.verdicts.repeat_under(grant_of(decoded->front().record)).empty() &&
                        s_.verdicts.closure_over(admitted.invitation, admitted.number).record.empty();
  const NodeId& id = decoded->front().credential.id;
  const IntakeResult result = revocations_.admit(s_.verdicts.judge_repeat(id), [&] {
    return note_check(s_.counters,
                      is_genuine(s_.authorities, (*decoded)[0]) && is_genuine(s_.authorities, (*decoded)[1]));
  });
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add_repeat(id, admitted, to_vector(rumor.record));
  ++counters_["admissions_repeated"];
  if (revocations_.is_restoring()) return result;
  revocations_.spread({kRepeatRumor, {}, id}, rumor);
  Member* const member = s_.table.find(id);
  if (member != nullptr) revocations_.bind(*member);
  // Only the first repeat of an open grant raises the alarm, because a liar can repeat every number of its share. A
  // node that is still joining stays quiet unless it is concerned itself, because it also hears of repeats that were
  // settled long ago.
  const Member* const keymaster = find_keymaster(s_.table, admitted.keymaster);
  if (member == s_.self || (was_open && (s_.joined || keymaster == s_.self))) {
    Event alarm;
    alarm.kind = kAdmissionAlarm;
    alarm.reason = repeat_alarm(*decoded, keymaster);
    s_.out.push(std::move(alarm));
  }
  return IntakeResult::accepted;
}

IntakeResult AdmissionVerdicts::take_latest_admission(const Rumor& rumor) {
  const auto decoded = decode_admission_record(rumor.record);
  if (!decoded) return IntakeResult::refused;
  const WallTime expired = s_.wall_now() - kClockTolerance;
  const Verdicts::Fit fit = s_.verdicts.judge_latest(decoded->admitted);
  if (fit == Verdicts::Fit::known || decoded->credential.not_after < expired) return IntakeResult::known;
  s_.verdicts.expire_latest(expired);
  const IntakeResult result =
      revocations_.admit(fit, [&] { return note_check(s_.counters, is_genuine(s_.authorities, *decoded)); });
  if (result != IntakeResult::accepted) return result;
  s_.verdicts.add_latest(decoded->admitted, decoded->credential.not_after, decoded->record);
  if (revocations_.is_restoring()) return result;
  // The file of verdicts must be written again. With one key for each grant, a later admission replaces a queued one.
  revocations_.note_change();
  RumorKey key = announcement_key(hash("quorumor grant", {decoded->admitted.invitation, decoded->admitted.keymaster}));
  key.kind = kLatestAdmissionRumor;
  if (s_.joined) s_.queue.push(key, rumor);
  return IntakeResult::accepted;
}

// True if the proof accuses a keymaster of a repeated number, and must be ignored. Such a proof has the kind
// `credential`. Any member can make one from a repeat, which only raises an alarm.
//
// A proof against a revoked keymaster is taken. Members may have stored it under an earlier release, and digests must
// agree.
bool AdmissionVerdicts::is_replaced_by_alarm(const Proof& proof) const {
  if (proof.kind != RumorKind::credential) return false;
  const auto accused = accused_by(proof);
  return accused && s_.verdicts.revoked_through(accused->id) < accused->serial;
}

// A *twin* is a second key that a keymaster has signed for an invited member's id. What the twin signs proves nothing
// against the member.
bool AdmissionVerdicts::is_against_twin(const Proof& proof) const {
  const auto accused = decode_credential(content_of(proof.credential));
  if (!accused || !accused.value().admitted) return false;
  const Member* const held = s_.table.find(accused.value().id);
  return held != nullptr && held->credential->credential.identity != accused.value().identity;
}

}  // namespace quorumor
