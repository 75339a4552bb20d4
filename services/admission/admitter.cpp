#include "services/admission/admitter.h"

#include "wire/admission_records.h"

#include <algorithm>
#include <utility>

namespace quorumor {

std::optional<Decision> Admitter::early_decision(const Application& application, const Digest& digest) const {
  const Grant& grant = application.grant;
  // Numbers are issued in order, so a grant is closed once a closure covers its last number.
  const Rumor closure = s_.verdicts.closure_over(grant.invitation, static_cast<std::uint16_t>(grant.end - 1));
  const Bytes closed_by = closure.record.empty() ? s_.verdicts.repeat_under(grant) : closure.record;
  if (!closed_by.empty()) return Decision{Outcome::closed, digest, to_vector(closed_by)};
  if (s_.wall_now() > grant.expires) return Decision{Outcome::expired, digest};
  if (!matches_pattern(grant.pattern, application.name)) return Decision{Outcome::name_not_allowed, digest};
  // This node does not wait for its own join forever, because its seeds may be the very nodes that wait for admission.
  const bool has_waited = s_.now >= admits_from_ && s_.ring.newest_with_key() != nullptr;
  if (!s_.joined && !has_waited) return Decision{Outcome::busy, digest};
  return std::nullopt;
}

// Returns the number after the highest one that is known to be used, which is `grant.end` if none is left. The book may
// come from a backup, so the admissions and members that this node knows count too.
std::uint16_t Admitter::free_number(const Grant& grant) const {
  std::uint16_t next = book_.next_number(grant);
  if (const auto latest = decode_admission_record(s_.verdicts.latest_of(grant.invitation, grant.keymaster))) {
    next = std::max(next, static_cast<std::uint16_t>(latest->admitted.number + 1));
  }
  for (std::uint16_t free = grant.end; free > next; --free) {
    const NodeId id = invited_id(grant.invitation, static_cast<std::uint16_t>(free - 1));
    if (s_.table.find(id) != nullptr || s_.floors.find(id) != nullptr || s_.verdicts.is_evicted(id, kInvitedSerial)) {
      return free;
    }
  }
  return next;
}

// The name of a member with a role is never given away: scripts and operators rely on it. The authority renews the
// latest admission of a name, and admissions are dated in whole seconds, so the next one must wait for a later second.
bool Admitter::is_name_taken(std::string_view name) const {
  for (const Member* const member : s_.table.all()) {
    if (member->credential->credential.name != name || member->state == MemberState::evicted) continue;
    const Credential holder = member->credential->whole();
    if ((member->is_live() && !member->is_failed()) || !holder.roles.empty()) return true;
    if (holder.admitted && std::chrono::floor<std::chrono::seconds>(s_.wall_now()) == holder.not_before) return true;
  }
  const AdmissionBook::Recent* const recent = book_.find_name(name);
  if (recent == nullptr || std::chrono::abs(s_.wall_now() - recent->at) > kNameReserved) return false;
  const Member* const holder = s_.table.find(recent->id);
  return holder == nullptr || holder->state == MemberState::unknown;
}

// True if this node knows the key, but only under other names. Evicted members count, because they still have the key.
bool Admitter::is_key_taken(const Application& application) const {
  bool has_other_name = false, has_this_name = false;
  const auto compare = [&](const auto& credential) {
    if (credential.identity != application.identity) return;
    (credential.name == application.name ? has_this_name : has_other_name) = true;
  };
  const auto compare_record = [&](Bytes record) {
    if (as_text(record).find(as_text(application.identity)) == std::string_view::npos) return;  // saves the decoding
    if (const auto credential = decode_credential(content_of(record))) compare(credential.value());
  };
  for (const Member* const member : s_.table.all()) compare(member->credential->credential);
  for (const Floor& floor : s_.floors.all()) compare_record(s_.floors.credential_of(floor.id));
  for (const AdmissionRecord& admission : issued_.all()) compare(admission.credential);
  for (const ByteVector& record : unwritten_) compare_record(record);
  for (std::size_t i = 0; i < s_.verdicts.size(); ++i) {
    if (const Rumor verdict = s_.verdicts.at(i); verdict.kind == kLatestAdmissionRumor) compare_record(verdict.record);
  }
  return has_other_name && !has_this_name;
}

Decision Admitter::decide(const Application& application, Bytes record) {
  const Grant& grant = application.grant;
  const Digest digest = application_digest(record);
  if (auto early = early_decision(application, digest)) return std::move(*early);
  const AdmissionBook::Recent* entry = book_.find(digest);
  const bool is_new = entry == nullptr;
  if (is_new) {
    const std::uint16_t number = free_number(grant);
    if (number >= grant.end) {
      const Signature signature = s_.identity.sign(SignDomain::denial, s_.cluster, used_up_statement(grant));
      return {Outcome::used_up, digest, to_vector(signature)};
    }
    if (!is_valid_public_key(application.identity)) return {Outcome::not_signed, digest};
    if (is_name_taken(application.name)) return {Outcome::name_taken, digest};
    if (is_key_taken(application)) return {Outcome::name_not_allowed, digest};
    if (!book_.has_room(grant, s_.wall_now())) return {Outcome::busy, digest};
    entry = &book_.add(application, digest, number, s_.wall_now());
    file_.mark_changed();
    ++admitted_;
  }
  if (!file_.is_on_disk()) file_.write(book_.encode(s_.cluster), /*before_sending=*/true);
  // An application that is sent again is signed with its stored number and time, so it gets the same credential.
  ByteVector credential = sign_admission(s_.identity, s_.cluster, record, entry->number, entry->at);
  if (is_new) {
    if (unwritten_.size() == AdmissionBook::kRecentMax) unwritten_.erase(unwritten_.begin());
    unwritten_.push_back(credential);
  }
  return {Outcome::admitted, digest, std::move(credential)};
}

std::vector<ByteVector> Admitter::on_written(bool on_disk) {
  file_.on_written(on_disk);
  return on_disk ? std::exchange(unwritten_, {}) : std::vector<ByteVector>();
}

}  // namespace quorumor
