#include "membership/intake/intake.h"

#include "membership/load/overload.h"
#include "membership/load/triage.h"
#include "membership/parts/twins.h"
#include "membership/spread/purpose.h"
#include "membership/state/local_health.h"
#include "membership/state/signed_by.h"
#include "membership/table/precedence.h"
#include "membership/table/renewal.h"
#include "wire/admission_records.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

// In triage, a forwarded accusation leaves the queue after 15 to 20 periods, or the backlog would outlast its use. The
// time is rounded, because each distinct end costs a walk over the queue.
Instant triage_gossip_end(Instant now, Duration period) {
  return now - now.time_since_epoch() % (5 * period) + 20 * period;
}

// True if this node holds the member for Alive, and its new claim moves nothing but the incarnation and the events'
// number, which the member's frames state as well.
bool says_only_that_it_lives(const Member& member, const Core& core) noexcept {
  if (!member.core || member.state != MemberState::alive || core.leaving) return false;
  const Core held = member.core->whole();
  return held.at.serial == core.at.serial && held.at.generation == core.at.generation &&
         held.body_digest == core.body_digest && held.key_number == core.key_number;
}

// Gives the member's link the session key of its next core. After a renewal the member still seals with its former key
// for a while, which only a link keeps. After any other change of the key, frames under the former one do not open.
void update_link(const Intake::Needs& state, const Member& member, const Core& core) {
  if (member.core && renews_key(core, member.core->whole())) {
    const Links::Handle link = link_to(state, member);
    if (link != Links::kNone) state.links.renew_peer(link, core.session_key, core.key_number);
  } else if (state.contacts[member].link != Links::kNone) {
    state.links.put(core.id, core.session_key, core.key_number);
  }
}

// True for the first records of a new process in a crowd, which are not gossiped (overload.h).
bool is_left_to_syncs(const Intake::Needs& state, const Member& member) noexcept {
  const Overload& overload = state.services.get<Overload>();
  return overload.is_crowded() && (!member.core || overload.is_young(member));
}

Witness witness_of(const Accusation& a, Instant now) {
  Witness w;
  w.accuser = a.accuser;
  w.generation = a.generation;
  w.epochs.assign(a.epochs.begin(), a.epochs.end());
  w.heard_at = now;
  return w;
}

std::shared_ptr<Bearer> bearer_of(const Accusation& a, Instant now, Bytes record) {
  auto out = std::make_shared<Bearer>();
  out->witness = witness_of(a, now);
  out->witness.record = std::make_shared<const ByteVector>(to_vector(record));
  out->key = key_of(a, record);
  return out;
}

}  // namespace

IntakeResult Intake::take(const Rumor& rumor, const NodeId* sender) {
  told_by_ = sender;
  coordinate_ = 0;
  const IntakeResult result = count(judge(rumor));
  told_by_ = nullptr;
  // What has no sender here came in an introduction or a hello, which spread nothing.
  const bool is_claim = RumorQueue::class_of(rumor.kind) == RumorQueue::Class::claims;
  if (result == IntakeResult::known && is_claim && sender != nullptr) {
    if (const auto key = key_of_claim(rumor)) s_.queue.hear(*key, rumor.record);
  }
  return result;
}

IntakeResult Intake::judge(const Rumor& rumor) {
  switch (rumor.kind) {
    case RumorKind::credential: return credential(rumor);
    case RumorKind::core: return core(rumor, told_by_);
    case RumorKind::body: return body(rumor);
    case RumorKind::accusation: return accusation(rumor);
    default: break;
  }
  Service* const owner = s_.services.owner_of(rumor.kind);
  if (owner == nullptr) return ++s_.counters.unknown_rumors, IntakeResult::known;
  RumorOffer offer{rumor, told_by_, passed_over_};
  const IntakeResult result = owner->on_rumor(offer);
  missing_ = offer.missing;
  coordinate_ = offer.coordinate;
  return result;
}

IntakeResult Intake::count(IntakeResult result) noexcept {
  switch (result) {
    case IntakeResult::accepted: ++s_.counters.rumors_accepted; break;
    case IntakeResult::known: ++s_.counters.rumors_known; break;
    case IntakeResult::orphaned: ++s_.counters.rumors_orphaned; break;
    case IntakeResult::forged:
    case IntakeResult::refused: ++s_.counters.rumors_refused; break;
  }
  return result;
}

// A whole list is told in every sync, and nearly all of it is known: what is held to the byte need not be decoded.
// One that waited may have become valid since.
bool Intake::is_held(const Rumor& credential) {
  const auto key = key_of_claim(credential);
  Member* held = key ? s_.table.find(key->about) : nullptr;
  if (held == nullptr) return false;
  if (equal(held->credential->record, credential.record)) return true;
  if (held->renewal() == nullptr || !equal(held->renewal()->record, credential.record)) return false;
  if (settle_renewal(*held, is_revoked(*held), s_.wall_now())) {
    s_.snapshot_dirty = true;
    transitions_.names().on_credential(*held);
  }
  return true;
}

IntakeResult Intake::credential(const Rumor& rumor) {
  if (is_held(rumor)) return IntakeResult::known;
  auto decoded = decode_credential(rumor.content());
  if (!decoded) return IntakeResult::refused;
  Credential& offered = decoded.value();
  const NodeId id = offered.id;
  Member* held = s_.table.find(id);
  if (held == s_.self && !offered.admitted) return restoring_ ? IntakeResult::known : renewal_.adopt(offered, rumor);
  if (offered.admitted && !restoring_ && meet_twin(rumor) == IntakeResult::forged) return IntakeResult::forged;
  if (offered.admitted && (held != nullptr || (!restoring_ && is_disputed(s_, offered)))) return IntakeResult::known;
  if (!restoring_ && s_.verdicts.is_void(offered)) return IntakeResult::known;
  CredentialFit fit = CredentialFit::in_force;
  if (held != nullptr) {
    const bool pardons = is_revoked(*held) && !s_.verdicts.is_evicted(id, offered.identity, offered.serial);
    fit = judge_credential(*held, offered, pardons, s_.wall_now());
  }
  if (held != nullptr && fit == CredentialFit::known) {
    // An event that an older credential has signed may follow.
    if (offered.serial < held->newest_serial()) passed_over_.assign(rumor.record.begin(), rumor.record.end());
    return IntakeResult::known;
  }
  if (held == nullptr && passes_over(id, rumor)) return IntakeResult::known;
  if (held == nullptr && s_.floors.supersedes(id, offered.serial)) return take_kept_credential(id), IntakeResult::known;
  // Of those that find no room the first is verified: then this node knows that it lacks a member.
  const bool has_room = held != nullptr || !s_.table.full();
  if (!has_room) ++s_.counters.members_refused;
  if (!has_room && s_.table.lacks_members()) return IntakeResult::refused;

  auto verified = verify_credential(s_.authorities, std::move(offered), rumor.content(), rumor.signature());
  if (const auto check = note_check(s_.counters, verified.has_value()); check != IntakeResult::accepted) return check;
  if (!has_room) s_.table.note_refused();
  if (held != nullptr) {
    file_credential(*held, HeldCredential(verified.value().credential, to_vector(rumor.record)), fit);
  } else if (Member* const added = s_.table.insert(std::move(verified.value()), to_vector(rumor.record))) {
    added->state_since = s_.now;
  } else {
    return IntakeResult::refused;
  }
  s_.snapshot_dirty = true;
  // Of a revoked id it is held and not passed on: its name is for operators, its key checks what it once announced.
  Member& member = *s_.table.find(id);
  s_.services.tell(&Service::on_credential, member, restoring_);
  transitions_.names().on_credential(member);
  if (!restoring_) s_.effects.post(RecordHeld{RumorKind::credential, member.id()});
  if (restoring_ || is_revoked(member) || !is_passed_on(id)) return IntakeResult::accepted;
  if (held != nullptr || !is_left_to_syncs(s_, member)) s_.queue.push({RumorKind::credential, id, {}}, rumor);
  return IntakeResult::accepted;
}

IntakeResult Intake::meet_twin(const Rumor& rumor) {
  const auto offered = decode_admission_record(rumor.record);
  if (!offered || s_.verdicts.is_void(offered->credential)) return IntakeResult::known;
  const NodeId& id = offered->credential.id;
  const Bytes known = known_credential(s_, id);
  auto first = decode_admission_record(known);
  const bool is_renewed = !first && !known.empty();
  if (!first) {
    first = decode_admission_record(s_.verdicts.latest_of(offered->admitted.invitation, offered->admitted.keymaster));
  }
  if (!first || first->credential.id != id || first->admitted == offered->admitted) return IntakeResult::known;
  const Member* const held = s_.table.find(id);
  const bool is_first_void = s_.verdicts.is_void(first->credential) && held != s_.self;
  if (!is_first_void) {
    const auto repeat = encode_repeat(*first, *offered);
    const bool is_forged = repeat && judge({kRepeatRumor, *repeat, {}}) == IntakeResult::forged;
    return is_forged ? IntakeResult::forged : IntakeResult::known;
  }
  if (is_renewed) return IntakeResult::known;
  const IntakeResult check = note_check(s_.counters, is_genuine(s_.authorities, *offered));
  if (check != IntakeResult::accepted) return check;
  // A listed member leaves a floor, which goes when the valid credential is offered again.
  s_.verdicts.forget_admission(id);
  held != nullptr ? s_.effects.post(MemberForgotten{id}) : s_.floors.erase(id);
  return IntakeResult::known;
}

IntakeResult Intake::take_departed(const Rumor& claim) {
  is_departed_ = true;
  const IntakeResult result = take(claim);
  is_departed_ = false;
  return result;
}

// True if the member's running process has the key of the credential with this serial, and will soon use it. A process
// that was restored from a backup gets that credential by pings, and then outranks the claims of earlier processes.
// The wait is granted once for each serial, so that a liar cannot keep the members' lists apart.
bool Intake::awaits_renewal(const Member& member, Serial serial) {
  const HeldCredential* const renewal = member.renewal();
  if (member.state != MemberState::alive || member.is_failed() || renewal == nullptr) return false;
  const auto& renewed = renewal->credential;
  if (renewed.serial != serial || renewed.identity != member.credential->credential.identity) return false;
  RenewalWait& wait = renewal_waits_.own(member);
  if (wait.serial != serial) wait = {serial, s_.now + 2 * transitions_.window_min()};
  return s_.now < wait.until;
}

IntakeResult Intake::core(const Rumor& rumor, const NodeId* sender) {
  const auto decoded = decode_core(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const Core& offered = decoded.value();
  // Whatever is signed under a revoked serial is nothing to us. Our own past is one exception, floors are another.
  if (!restoring_ && offered.id != s_.id() && s_.verdicts.is_evicted(offered.id, offered.at.serial)) {
    return IntakeResult::refused;
  }
  Member* member = s_.table.find(offered.id);
  if (is_below_floor(offered, member)) return IntakeResult::known;
  // A forgotten member may lack an ordered feature, and an introduction states none: it must return by a stream.
  const bool is_own_word = sender != nullptr && *sender == offered.id;
  const bool must_prove_features =
      is_own_word && !has_all(kBaseFeatures, s_.verdicts.features()) && s_.floors.find(offered.id) != nullptr;
  if (must_prove_features && !s_.floors.is_readmitted(offered.id)) return IntakeResult::known;
  if (member == nullptr && admit_returned(offered)) member = s_.table.find(offered.id);
  if (member == nullptr) return orphan(RumorKind::credential, offered.id);
  if (is_departed_ && member->state != MemberState::unknown) return IntakeResult::known;

  if (member->core) {
    if (equal(rumor.record, member->core->record)) {
      if (!restoring_ && !is_departed_) transitions_.on_confirmed(*member);
      return IntakeResult::known;
    }
    const Digest digest = core_digest(rumor.content());
    const CoreOrder order = compare_cores(member->core->core.at, member->core->digest(), offered.at, digest);
    if (order == CoreOrder::older || order == CoreOrder::duplicate) return IntakeResult::known;
    // An earlier succession may have lowered the serial, so a claim from before it would bring an ended process back.
    // The rule ends with the wait, so that all members come to hold the same claim.
    const bool is_former = transitions_.awaits(*member) && offered.at.serial < member->credential->credential.serial;
    const bool is_earlier = offered.at.generation < member->core->core.at.generation;
    if (is_earlier && (is_former || awaits_renewal(*member, offered.at.serial))) return IntakeResult::known;
  }
  if (offered.at.serial > member->newest_serial()) return orphan(RumorKind::credential, offered.id);
  using Urgency = LateClaims::Urgency;
  const bool is_limited = member->core && member != s_.self && !restoring_;
  const bool is_doubted = !member->is_live() || is_accused(*member);
  const Urgency urgency = is_doubted ? Urgency::ends_doubt : is_own_word ? Urgency::by_origin : Urgency::none;
  if (is_limited && !late_.admits(*member, urgency)) return IntakeResult::known;
  // One under a lesser serial than that in force counts while none under a greater is held, if the key is the same.
  const Serial serial = offered.at.serial;
  const auto check = check_signer(s_, member->credential_of(serial), serial, SignDomain::core, rumor);
  if (check != IntakeResult::accepted) return check;
  if (member == s_.self) {
    if (!restoring_) self_.meet_own(offered);
    return IntakeResult::known;
  }
  const bool is_spread = !is_limited || late_.charge(*member, urgency);
  return apply_core(*member, rumor, offered, core_digest(rumor.content()), is_spread);
}

IntakeResult Intake::apply_core(Member& member, const Rumor& rumor, const Core& core, const Digest& digest,
                                bool is_spread) {
  const std::optional<Coordinate> before = member.core ? std::optional(member.core->core.at) : std::nullopt;
  // Two signed stories at one coordinate are a lie, or those of two processes. So is a new key without a renewal.
  if (before == core.at || (before && shows_copy(member.core->whole(), core))) {
    s_.effects.post(TwoStories{RumorKind::core, core.id, to_vector(member.core->record), to_vector(rumor.record)});
  }
  if (before == core.at) {  // all keep the same one
    ++s_.counters.conflicts;
    if (!conflict_prefers_offered(member.core->digest(), digest)) return IntakeResult::known;
  }
  update_link(s_, member, core);
  if (before && before->generation != core.at.generation) {
    s_.contacts.on_restart(member);
    s_.services.tell(&Service::on_restart, member);
  }

  const bool restarts = before && before->generation != core.at.generation && member.is_live();
  const bool refutes = before != core.at && is_accused(member);
  const bool lives_on = says_only_that_it_lives(member, core);
  if (refutes) s_.queue.erase_about(core.id, RumorKind::accusation);
  // Whoever accused it at a coordinate that it itself has moved on from was refuted. A new generation refutes nobody:
  // that process did end.
  if (before && before->generation == core.at.generation && before != core.at) note_refuted(s_, member);
  if (before != core.at) {
    const bool is_same_process = before && before->generation == core.at.generation;
    discredit_.on_new_claim(member, is_same_process);
    s_.contacts.on_claim(member, /*is_restart=*/!is_same_process);
  }
  const auto claimed = member.body ? endpoint_of(s_, member) : std::nullopt;
  s_.table.set_core(member, HeldCore(rumor.record));
  if (claimed && !member.body) s_.contacts.own(member).former_address = *claimed;
  if (settle_renewal(member, false, s_.wall_now())) transitions_.names().on_credential(member);
  s_.snapshot_dirty = true;
  const bool is_as_before = end_floor(core);
  if (restoring_ || is_departed_) return IntakeResult::accepted;
  s_.effects.post(RecordHeld{RumorKind::core, core.id});
  if (is_as_before) return transitions_.hold_gone(member, MemberState::dead, s_.now), IntakeResult::accepted;
  const RumorKey key{RumorKind::core, core.id, {}};
  const bool only_starts = (!before || restarts) && !refutes && !core.leaving;
  // A member that keeps signing claims without news must bring them to the others itself.
  const bool is_needless = !refutes && (lives_on || (before && only_starts)) && late_.is_restless(member);
  if (is_spread && !is_needless && is_passed_on(core.id) && !(only_starts && is_left_to_syncs(s_, member))) {
    using Purpose = RumorQueue::Purpose;
    Purpose purpose = refutes && !lives_on ? Purpose::refutation : purpose_of(s_, member, Channel::claims);
    if (purpose == Purpose::news && lives_on) purpose = Purpose::again;
    s_.queue.push(key, rumor, purpose);
  } else {
    s_.queue.erase(key);  // an older claim: nobody needs that any more
  }
  transitions_.on_new_core(member);
  if (restarts && member.is_live()) tell_restart(member);
  return IntakeResult::accepted;
}

// Nobody has missed the former process, so no state changes; and yet whatever it held in memory is gone.
void Intake::tell_restart(const Member& member) {
  const bool is_where_it_was = member.body && body_digest(member.body->record) == member.core->whole().body_digest;
  s_.event(Event::Kind::member_updated, member, kRestarted,
           is_where_it_was ? endpoint_of(s_, member) : std::nullopt);  // else its body comes, and an event for that
}

// False if the member's new body differs from its last one only in its reach, which changes by itself.
bool Intake::is_news(const Member& member) {
  const HeldBody& body = *member.body;
  if (body.fields_size == 0) return true;
  ByteArray<16> when;
  store_le(when.data(), member.core->core.at.generation.value);
  store_le(when.data() + 8, static_cast<std::uint64_t>(member.state_since.time_since_epoch().count()));
  const Digest digest =
      hash("quorumor body news", {when, Bytes(body.record).first(body.record.size() - body.fields_size)});
  const auto summary = load_le<std::uint64_t>(digest.data());
  return std::exchange(bodies_.own(member), summary) != summary;
}

IntakeResult Intake::body(const Rumor& rumor) {
  const auto id = peek_body_id(rumor.record);
  if (!id) return IntakeResult::refused;
  Member* member = s_.table.find(*id);
  if (member == nullptr && s_.floors.find(*id) != nullptr) return IntakeResult::known;
  if (member == nullptr) return orphan(RumorKind::credential, *id);
  if (!member->core) return orphan(RumorKind::core, *id);
  if (member->body && equal(rumor.record, member->body->record)) return IntakeResult::known;
  if (body_digest(rumor.record) != member->core->whole().body_digest) {
    // Of an older claim, or of one that we have not seen; the core that it belongs to will bring it.
    return IntakeResult::known;
  }
  auto decoded = decode_body(rumor.record);
  if (!decoded || member == s_.self) return IntakeResult::refused;
  member->body = HeldBody(to_vector(rumor.record), std::move(decoded.value()));
  const bool update = is_news(*member) && member->state_since != s_.now && member->is_live();
  const auto& proven = s_.contacts[*member].proven;
  const bool has_moved = proven && !claims(*member, *proven);
  if ((has_moved || member->body->fields_size != 0) && !restoring_) s_.effects.post(BodyChanged{*id});
  s_.snapshot_dirty = true;
  if (restoring_) return IntakeResult::accepted;
  s_.counters.unknown_fields += member->body->fields().skipped;
  const bool is_first = !member->met || member->state_since == s_.now;
  if (is_passed_on(*id) && !member->omitted && !(is_first && is_left_to_syncs(s_, *member)))
    s_.queue.push({RumorKind::body, *id, {}}, rumor);
  if (!update) return IntakeResult::accepted;
  // The former address stays in use until BodyChanged is handled.
  const Endpoints claimed = endpoints_of(s_, *member);
  const auto at = has_moved && !claimed.empty() ? claimed.front() : endpoint_of(s_, *member);
  s_.event(Event::Kind::member_updated, *member, "new endpoints or metadata", at);
  return IntakeResult::accepted;
}

void Intake::on_stream_of(const NodeId& peer) {
  Member* member = s_.table.find(peer);
  if (member == nullptr || !member->core || member->state == MemberState::evicted) return;
  s_.contacts.on_heard(s_.now, *member);
  // It proves the owner, not the process: a floor's claim may be that of an earlier one.
  if (member->state != MemberState::unknown) on_heard(*member);
}

void Intake::on_connected_from(const NodeId& peer, const Endpoint& source) {
  if (const Member* const member = s_.table.find(peer)) s_.contacts.own(*member).source = source;
}

void Intake::on_answer(const NodeId& peer) {
  Member* const member = s_.table.find(peer);
  if (member == nullptr || member == s_.self) return;
  s_.contacts.on_heard(s_.now, *member);
  s_.contacts.own(*member).unanswered_since.reset();
  on_heard(*member);
}

WayBack::Answer Intake::on_belief(const Member& peer, const Belief& belief, bool acks) {
  return back_.on_belief(peer, belief, acks, transitions_.window_min());
}

// --- accusations: which count, and which are passed on --------------------------------------------------------------

// The policy's questions come last: they are asked of every subject of a batch.
Intake::News Intake::judge_news(const Witness& witness, const AccusedSubject& subject, const Member* member) const {
  if (member == nullptr || !member->core) return News::none;
  const Coordinate& at = member->core->core.at;
  if (at.generation != subject.generation || at.incarnation != subject.incarnation) return News::none;
  const bool is_gone = member->state == MemberState::left || member->state == MemberState::evicted;
  if (member == s_.self ? member->core->core.leaving : is_gone) return News::none;
  const auto& held = member->evidence().witnesses();
  const auto same =
      std::find_if(held.begin(), held.end(), [&](const Witness& w) { return w.accuser == witness.accuser; });
  if (same != held.end() ? !(*same < witness) : held.size() >= kWitnessesHeld) return News::none;
  // Of the dead, only what replaces evidence that has lapsed; and this node's own accusation, because a reader that
  // remembers more members may need more accusers.
  const bool is_own = witness.accuser == s_.id();
  if (member->state == MemberState::dead && !is_own && transitions_.judge(*member).condemned) return News::none;
  // Where the observers are ranked already, to ask whether the accuser is among them costs less than its signature.
  if (!s_.policy->is_worth_holding(subject.id, witness)) return News::none;
  if (s_.policy->hashes_to_rank(subject.id) > 0) return News::unranked;
  return s_.policy->may_count(subject.id, witness) ? News::counts : News::none;
}

bool Intake::has_enough_accusations(const Member& subject) const {
  const bool is_out_of_reach = subject.state == MemberState::unreachable || subject.state == MemberState::dead;
  return is_out_of_reach && transitions_.judge(subject).condemned;
}

bool Intake::repeats_accusation(const Witness& witness, const Member& subject) const {
  const auto& held = subject.evidence().witnesses();
  // Others may have heard it: this node must hold one accusation of itself, or it could not refute any.
  if (&subject == s_.self && held.empty()) return false;
  return s_.muting[subject].refutations(witness.accuser, s_.now) > 0 ||
         discredit_.find(subject, witness.accuser) != nullptr ||
         std::any_of(held.begin(), held.end(), [&](const Witness& w) { return w.accuser == witness.accuser; });
}

IntakeResult Intake::accusation(const Rumor& rumor) {
  const auto decoded = decode_accusation(rumor.content());
  if (!decoded) return IntakeResult::refused;
  const Accusation& a = decoded.value();
  if (s_.verdicts.is_evicted(a.accuser, a.serial)) return IntakeResult::refused;
  const Member* accuser = s_.table.find(a.accuser);
  if (accuser == nullptr && s_.floors.covers(a.accuser, a.generation)) return IntakeResult::known;
  if (accuser == nullptr || accuser->newest_serial() < a.serial) return orphan(RumorKind::credential, a.accuser);
  if (accuser->state == MemberState::evicted) return IntakeResult::refused;
  if (!accuser->core) return orphan(RumorKind::core, a.accuser);
  // Members that lack its key cannot answer its probes, nor read its accusations to refute them.
  if (accuser->credential->credential.is_repeated) return IntakeResult::known;
  const Witness witness = witness_of(a, s_.now);
  struct Told {
    const AccusedSubject* subject;
    Member* member;
    News news;
  };
  boost::container::static_vector<Told, limits::kAccusedSubjects> told;
  for (const AccusedSubject& subject : a.subjects) {
    Member* const member = s_.table.find(subject.id);
    // Nodes with the defense off send few accusations, from any rank. Those are only hints here, so they need no check.
    if (member != nullptr && s_.policy->overrides_plain_swim()) s_.effects.post(ProbeWished{subject.id});
    const News news = judge_news(witness, subject, member);
    if (news == News::none || (news == News::unranked && rankings_.is_in_vain(subject, witness))) continue;
    if (discredit_.applies(*member, *accuser)) {
      const Witness* const withheld = discredit_.find(*member, a.accuser);
      if (withheld != nullptr && !(*withheld < witness)) continue;
      if (news == News::counts && !discredit_.is_worth_withholding(*member, witness)) continue;
    }
    told.push_back({&subject, member, news});
  }
  if (told.empty()) {
    if (told_by_ != nullptr) s_.queue.hear(key_of(a, rumor.record), rumor.record);
    return IntakeResult::known;
  }
  // How many members it may accuse once is bounded already: those that it observes.
  const auto again =
      std::partition(told.begin(), told.end(), [&](const Told& t) { return !repeats_accusation(witness, *t.member); });
  const auto repeated = static_cast<std::uint32_t>(told.end() - again);
  const bool is_by_accuser = told_by_ != nullptr && *told_by_ == a.accuser;
  if (repeated > 0 && !s_.quotas.admits(s_.now, *accuser, Channel::accusations, repeated, is_by_accuser)) {
    told.erase(again, told.end());
    if (told.empty()) return IntakeResult::known;
  }
  // Under an older serial of the same key it counts like any other, and by id: never twice.
  const auto check = check_signer(s_, accuser->credential_of(a.serial), a.serial, SignDomain::accusation, rumor);
  if (check != IntakeResult::accepted) return check;
  if (again != told.end()) s_.quotas.take(s_.now, *accuser, Channel::accusations, repeated);
  const auto bearer = bearer_of(a, s_.now, rumor.record);
  bearer->has_credit = !discredit_.is_discredited(*accuser);
  for (const Told& t : told) {
    if (t.news == News::counts) {
      weigh(*t.member, *accuser, bearer);
    } else if (rankings_.affords(t.subject->id)) {
      hold(*t.subject, bearer);
    } else {
      rankings_.wait(*t.subject, bearer);
    }
  }
  return IntakeResult::accepted;
}

// An accusation that has waited may no longer be news, and its accuser may have gone. Then this returns nullptr.
const Member* Intake::accuser_if_news(const AccusedSubject& subject, const Witness& witness) const {
  const News news = judge_news(witness, subject, s_.table.find(subject.id));
  if (news == News::none || (news == News::unranked && !s_.policy->may_count(subject.id, witness))) return nullptr;
  const Member* const accuser = s_.table.find(witness.accuser);
  return accuser != nullptr && accuser->state != MemberState::evicted ? accuser : nullptr;
}

void Intake::hold(const AccusedSubject& subject, const std::shared_ptr<Bearer>& bearer) {
  if (const Member* const accuser = accuser_if_news(subject, bearer->witness))
    weigh(*s_.table.find(subject.id), *accuser, bearer);
}

// Believes a verified accusation, or withholds it (discredit.h).
void Intake::weigh(Member& member, const Member& accuser, const std::shared_ptr<Bearer>& bearer) {
  if (bearer->has_credit || !discredit_.applies(member, accuser)) {
    discredit_.on_believed(member, bearer->witness);
    believe(member, accuser, *bearer);
  } else if (discredit_.is_worth_withholding(member, bearer->witness)) {
    if (discredit_.find(member, accuser.id()) == nullptr) s_.effects.post(MemberAccused{member.id()});
    discredit_.withhold(member, bearer);
  }
  release_withheld(member);
}

void Intake::release_withheld(Member& member) {
  for (const auto& bearer : discredit_.release(member)) {
    const Coordinate& at = member.core->core.at;
    bearer->witness.heard_at = s_.now;
    if (const Member* const accuser = accuser_if_news({member.id(), at.generation, at.incarnation}, bearer->witness))
      believe(member, *accuser, *bearer);
  }
}

// Takes a verified accusation that counts into the evidence about one of its subjects. The record is kept once for all
// of its subjects, and queued once: unless others have told enough already. Those of a join are old, and would
// crowd the newcomer's uplink while it probes all their subjects.
void Intake::believe(Member& member, const Member& accuser, Bearer& bearer) {
  if (&member == s_.self) return apply_to_self(bearer.witness);
  const bool is_needed = s_.policy->is_worth_telling(member.id(), member.evidence().witnesses(), bearer.witness);
  s_.table.learn_witness(member, bearer.witness);
  if (is_needed && s_.joined && !std::exchange(bearer.told, true) && !s_.quotas.floods(s_.now, accuser)) {
    const Rumor rumor{RumorKind::accusation, *bearer.witness.record, {}};
    using Purpose = RumorQueue::Purpose;
    const Purpose purpose = purpose_of(s_, accuser, Channel::accusations);
    // A quorum needs only about half of the observers, so a member can afford to miss some of their accusations.
    if (purpose == Purpose::news && &accuser != s_.self && s_.services.get<Triage>().is_on()) {
      s_.queue.push(bearer.key, rumor, Purpose::again, triage_gossip_end(s_.now, s_.quotas.crowd().period));
    } else {
      s_.queue.push(bearer.key, rumor, purpose);
    }
  }
  late_.on_doubted(member);
  if (&accuser != s_.self) {
    s_.health.forgive(member.id());
    s_.effects.post(MemberAccused{member.id()});
  }
  transitions_.on_accused(member, accuser);
}

bool Intake::may_probe_now(const Member& subject) {
  if (!s_.policy->is_near(subject.id(), s_.id()) || rankings_.affords(subject.id())) return true;
  const Coordinate& at = subject.core->core.at;
  rankings_.wait_to_probe({subject.id(), at.generation, at.incarnation});
  return false;
}

void Intake::on_timer() {
  while (const auto ready = rankings_.take()) {
    for (const auto& bearer : ready->bearers) hold(ready->subject, bearer);
    if (ready->hinted) s_.effects.post(MemberAccused{ready->subject.id});
  }
}

// Whether an accuser counts, or is muted, is for others to say: after a partition we hold for dead whoever accused us
// across it, and they are the ones that must hear of us; and who has missed an earlier refutation has muted nobody.
// That one liar cannot spin our incarnation is refute's care.
void Intake::apply_to_self(const Witness& witness) {
  s_.table.learn_witness(*s_.self, witness);
  self_.refute(transitions_.window_min());
}

void Intake::accuse(const Accusation& accusation, const ByteVector& record) {
  ++s_.counters.accusations_signed;
  const auto bearer = bearer_of(accusation, s_.now, record);
  for (const AccusedSubject& subject : accusation.subjects) hold(subject, bearer);
}

// --- members that were forgotten, or are remembered from before a restart -------------------------------------------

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
