#include "services/admission/admissions.h"

#include "membership/parts/names.h"
#include "membership/parts/twins.h"
#include "membership/spread/sender.h"
#include "membership/streams/channels.h"
#include "membership/table/keymasters.h"
#include "services/admission/operations.h"

#include <algorithm>
#include <array>
#include <set>

namespace quorumor {
namespace {

constexpr MessageRule kAdmissionMessages[] = {{kApplicationMessage}, {kDecisionMessage}};

bool is_sound_book(const ClusterId& cluster, Bytes content) {
  return AdmissionBook::decode(cluster, content).has_value();
}

// Empty if the outcome is no refusal, or is a temporary one that a retry overcomes.
std::string_view refusal_reason(const Application& application, Outcome outcome) noexcept {
  switch (outcome) {
    case Outcome::used_up: return "this share of it is used up; the node tries any other keymaster's";
    case Outcome::closed: return "this share of it is closed";
    case Outcome::expired: return "it has expired";
    case Outcome::name_not_allowed:
      return matches_pattern(application.grant.pattern, application.name)
                 ? "its key belongs to a member of another name"
                 : "it does not allow that name";
    case Outcome::name_taken: return "that name is in use";
    case Outcome::no_keymaster: return "the keymaster of this share is not alive";
    case Outcome::not_signed: return "it is of another term, or its signatures are wrong";
    case Outcome::admitted:
    case Outcome::no_answer:
    case Outcome::busy: break;
  }
  return {};
}

}  // namespace

constexpr ServiceDeclaration Admissions::kDeclaration{.name = "admission",
                                                      .make = make_service<Admissions>,
                                                      .messages = kAdmissionMessages,
                                                      .counters = kCounters,
                                                      .file = StoredFile{"admissions", AdmissionBook::kBytesMax,
                                                                         is_sound_book},
                                                      .interface = admission_interface};

Admissions::Admissions(const ServiceHost& host)
    : s_(host),
      counters_(host.own_counters),
      sender_(host.sender),
      admitter_(host, host.own_slot, host.own_file, host.services.get<Issued>(), counters_["members_admitted"]),
      issued_(host.services.get<Issued>()),
      verdicts_(host.services.get<AdmissionVerdicts>()) {}

void Admissions::on_start() {
  s_.services.channels().connections().add_user(*this);
  admitter_.on_start();
}

// Admissions are announced only once their numbers are on disk. Otherwise this node could issue an announced number
// again after a crash.
void Admissions::on_written(bool on_disk) {
  for (const ByteVector& credential : admitter_.on_written(on_disk)) {
    if (announces_) announce(credential);
    auto admission = decode_admission_record(credential);
    if (!admission) continue;
    const Grant grant = grant_of(credential);
    const std::string& name = admission->credential.name;
    notify(kAdmissionNotice, name,
           "admitted " + name + " with the invitation " + invitation_text(grant.invitation) + "; this keymaster has " +
               std::to_string(grant.end - admission->admitted.number - 1) + " of its " +
               std::to_string(grant.end - grant.first) + " uses left");
    issued_.add(std::move(*admission));
  }
}

void Admissions::notify(Event::Kind kind, const std::string& name, std::string sentence) {
  Event notice;
  notice.kind = kind;
  notice.name = name;
  notice.reason = std::move(sentence);
  s_.out.push(std::move(notice));
}

// Anybody can make up invitations, so all applications with bad signatures share one rate limit for notices.
void Admissions::notify_if_refused(const Application& application, Outcome outcome) {
  const std::string reason(refusal_reason(application, outcome));
  if (reason.empty()) return;
  const std::string invitation = invitation_text(application.grant.invitation);
  refusals_.collect(s_.now);  // forgets the limits whose minute is over
  if (!refusals_.admit(outcome == Outcome::not_signed ? reason : invitation + reason, s_.now)) return;
  notify(kAdmissionRefusedNotice, application.name,
         "did not admit " + application.name + " with the invitation " + invitation + ": " + reason);
}

// Announces the admissions that an earlier process may not have announced.
void Admissions::on_call_end() {
  if (announces_ || !s_.self->credential->credential.is_keymaster) return;
  announces_ = true;
  for (const AccountLine& line : account()) {
    if (line.is_admission()) announce(line.record);
  }
}

void Admissions::announce(Bytes credential) { verdicts_.take({kLatestAdmissionRumor, credential, {}}); }

bool Admissions::on_petition(Connection& connection, std::span<const Rumor> records) {
  if (records.size() != 1 || records.front().kind != kApplicationRecord) return false;
  const auto application = decode_application(records.front().record);
  if (!application) return false;
  ++counters_["applications_received"];
  if (const auto decision = serve(connection, *application, records.front().record)) {
    notify_if_refused(*application, decision->outcome);
    answer(connection, *decision);
  }
  return true;
}

std::optional<Decision> Admissions::serve(Connection& connection, const Application& application, Bytes record) {
  const Digest digest = application_digest(record);
  if (!verify_application(s_.authorities, record)) {
    return Decision{Outcome::not_signed, digest, s_.authorities.term_record()};
  }
  if (auto early = admitter_.early_decision(application, digest)) return early;
  GrantUse& use = use_of(application.grant);
  if (!use.rate_limit.take(s_.now, use.used_up.empty() ? kGrantRate : kUsedUpGrantRate)) {
    return Decision{use.used_up.empty() ? Outcome::busy : Outcome::used_up, digest, use.used_up};
  }
  const Member* const keymaster = find_keymaster(s_.table, application.grant.keymaster);
  if (keymaster == s_.self) return admitter_.decide(application, record);
  if (keymaster == nullptr || !keymaster->is_live() || keymaster->is_failed()) {
    return Decision{Outcome::no_keymaster, digest};
  }
  Waiting& waiting = waiting_[connection.id];
  waiting = {&connection, to_vector(record), digest, application.grant, keymaster->id(), /*resend_at=*/{}, /*sends=*/0};
  forward(waiting);
  return std::nullopt;
}

Admissions::GrantUse& Admissions::use_of(const Grant& grant) {
  const std::pair key(grant.invitation, grant.keymaster);
  if (grants_.size() >= kTrackedGrantsMax && !grants_.contains(key)) {
    grants_.erase(std::min_element(grants_.begin(), grants_.end(), [](const auto& a, const auto& b) {
      return a.second.last_used_at < b.second.last_used_at;
    }));
  }
  GrantUse& use = grants_[key];
  use.last_used_at = s_.now;
  return use;
}

void Admissions::forward(Waiting& waiting) {
  waiting.resend_at = s_.now + kResendAfter;
  ++waiting.sends;
  Member* const keymaster = s_.table.find(waiting.keymaster);
  if (keymaster == nullptr) return;
  Message& message = sender_.blank(kApplicationMessage);
  message.payload = waiting.record;
  sender_.send(*keymaster, message, Sender::bare(SendPriority::low));
}

void Admissions::answer(Connection& connection, const Decision& decision) {
  if (decision.outcome != Outcome::admitted) ++counters_["applications_refused"];
  const ByteVector record = encode_decision(decision);
  s_.services.channels().connections().answer(connection, std::array{Rumor{kDecisionRecord, record, {}}});
}

MessageResult Admissions::on_message(Member& sender, const Endpoint& /*from*/, const Message& message) {
  return message.kind == kApplicationMessage ? on_application(sender, message.payload)
                                             : on_decision(sender, message.payload);
}

// The keymaster's side: another member has forwarded this application.
MessageResult Admissions::on_application(Member& sender, Bytes record) {
  if (!forwarded_.own(sender).take(s_.now, kForwarderRate)) return MessageResult::over_limit;
  const auto application = decode_application(record);
  const HeldCredential::Parsed& own = s_.self->credential->credential;
  if (!application || !own.is_keymaster || application->grant.keymaster != own.identity ||
      !verify_application(s_.authorities, record)) {
    return MessageResult::unexpected;
  }
  const Decision decision = admitter_.decide(*application, record);
  notify_if_refused(*application, decision.outcome);
  const ByteVector payload = encode_decision(decision);
  Message& message = sender_.blank(kDecisionMessage);
  message.payload = payload;
  sender_.send(sender, message, Sender::bare());
  return MessageResult::prove_sender;
}

MessageResult Admissions::on_decision(const Member& sender, Bytes payload) {
  const auto decision = decode_decision(payload);
  if (!decision) return MessageResult::unexpected;
  const auto found = std::find_if(waiting_.begin(), waiting_.end(), [&](const auto& entry) {
    return entry.second.digest == decision->application && entry.second.keymaster == sender.id();
  });
  if (found == waiting_.end()) return MessageResult::taken;  // a second answer to a resent application
  const Grant& grant = found->second.grant;
  if (decision->outcome == Outcome::used_up && use_of(grant).used_up.empty() &&
      proves_used_up(s_.cluster, grant, decision->record)) {
    use_of(grant).used_up = decision->record;
  }
  answer(*found->second.connection, *decision);
  return MessageResult::prove_sender;
}

void Admissions::on_timer() {
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    Waiting& waiting = (at++)->second;  // an answer erases it
    if (s_.now < waiting.resend_at) continue;
    waiting.sends < kSendsMax ? forward(waiting) : answer(*waiting.connection, {Outcome::no_answer, waiting.digest});
  }
}

std::optional<Instant> Admissions::next_deadline() const {
  std::optional<Instant> next;
  for (const auto& [id, waiting] : waiting_) keep_earlier(next, waiting.resend_at);
  return next;
}

// Each admitted id appears once, with the credential that this node holds for it. Evicted members are left out.
Account Admissions::account() const {
  using Mark = AccountLine::Mark;
  Account out{{s_.joined ? Mark::current : Mark::self, s_.self->credential->record}};
  std::set<NodeId> listed;
  const auto add = [&](Mark mark, Bytes record) {
    auto admission = decode_admission_record(record);
    if (!admission) return;
    const Credential& credential = admission->credential;
    const bool is_held_or_repeated =
        !known_credential(s_, credential.id).empty() || !s_.verdicts.repeat_of(credential.id).empty();
    if (mark == Mark::issued && is_held_or_repeated) return;
    if (s_.verdicts.is_evicted(credential.id, kInvitedSerial) || s_.verdicts.is_void(credential)) return;
    if (listed.insert(credential.id).second) out.push_back({mark, std::move(admission->record)});
  };
  for (const Member* const member : s_.table.all()) {
    // A member that this node has not probed yet counts as answering.
    const bool answers = member->is_live() && may_answer(*member);
    const ByteVector record = to_vector(member->credential->record);
    add(answers ? Mark::answers : Mark::member, record);
    if (!decode_admission_record(record) && member != s_.self && member->state != MemberState::evicted) {
      out.push_back({Mark::direct, record});
    }
    if (member->has_namesake && member->state != MemberState::evicted) {
      out.push_back({answers && !member->superseded ? Mark::holder : Mark::namesake, record});
    }
    if (answers && member != s_.self && member->credential->credential.is_keymaster) {
      out.push_back({Mark::keymaster, record});
    }
  }
  for (const Floor& floor : s_.floors.all()) add(Mark::member, s_.floors.credential_of(floor.id));
  for (const AdmissionRecord& admission : issued_.all()) add(Mark::issued, admission.record);
  for (std::size_t i = 0; i < s_.verdicts.size(); ++i) {
    const Rumor verdict = s_.verdicts.at(i);
    if (verdict.kind == kLatestAdmissionRumor) add(Mark::issued, verdict.record);
    if (verdict.kind == kRepeatRumor) out.push_back({Mark::repeat, to_vector(verdict.record)});
  }
  if (!admitter_.book().next_numbers().empty()) out.push_back({Mark::book, admitter_.book().encode(s_.cluster)});
  return out;
}

}  // namespace quorumor
