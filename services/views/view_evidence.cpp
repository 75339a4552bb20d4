#include "services/views/view_evidence.h"

#include "membership/state/transitions.h"

#include <algorithm>
#include <bit>

namespace quorumor {
namespace {

constexpr int kLostToAccept = 5, kLostToPropose = 6;  // of kChecksKept
constexpr int kLostToStayOut = 8;                     // without accusations; rare on a network that loses a fifth
constexpr unsigned kLastTwo = 0b11, kLastThree = 0b111;
constexpr std::uint32_t kViewsBehindMax = 2;  // of a member that is ready to enter

bool is_answering(const Member& member) noexcept { return member.counts() && !member.is_failed(); }

bool is_retained(const AgreedView& view, const NodeId& id) noexcept {
  return std::ranges::find(view.retained, id, &ViewVoter::id) != view.retained.end();
}

}  // namespace

// --- collecting ---

const ViewEvidence::Record& ViewEvidence::record_of(const NodeId& id) const {
  static const Record kNone{};
  const auto found = records_.find(id);
  return found != records_.end() ? found->second : kNone;
}

void ViewEvidence::attend(const Member& member) {
  Record& record = records_[member.id()];
  note_accusers(record, member);
  if (!member.is_live()) record.has_view = false;
  if (record.is_quarantined && !is_answering(member)) record.quiet_since = s_.now;
}

void ViewEvidence::attend_all() {
  for (const Member* const member : s_.table.all()) {
    if (is_open(member->id(), {}, member) || !member->evidence().witnesses().empty()) attend(*member);
  }
  for (const ViewMember& entry : view_->members) {
    if (s_.table.find(entry.id) == nullptr) records_.try_emplace(entry.id);
  }
}

void ViewEvidence::on_erase(const Member& member) { records_[member.id()] = {}; }

void ViewEvidence::note_accusers(Record& record, const Member& member) const {
  std::vector<Witness>& accusers = record.accusers;
  if (&member == s_.self || member.evidence().witnesses().empty()) return;
  for (const Witness& witness : member.evidence().witnesses()) {
    auto place = std::ranges::lower_bound(accusers, witness.accuser, {}, &Witness::accuser);
    if (place == accusers.end() || place->accuser != witness.accuser) {
      if (accusers.size() >= kWitnessesHeld) continue;
      place = accusers.emplace(place);
    }
    *place = {witness.accuser, witness.generation, witness.epochs, nullptr, s_.now};
  }
  record.is_accused = s_.policy->judge(member.id(), accusers, {}).condemned;
}

bool ViewEvidence::on_stated(const Member& member, const ViewNumber& held) {
  if (held.era != view_->number.era || held.count + kViewsBehindMax < view_->number.count) return false;
  return view_->find(member.id()) == nullptr && !std::exchange(records_[member.id()].has_view, true);
}

void ViewEvidence::on_reply(const Member& member, std::uint32_t ticket) {
  const auto found = records_.find(member.id());
  if (found != records_.end() && ticket == ticket_) found->second.has_replied = true;
}

void ViewEvidence::on_change(const ViewChange& change) {
  for (const ViewRemoval& removal : change.removed) {
    Record& record = records_[removal.id];
    record.has_view = false;
    if (is_signed_departure(removal.reason)) continue;
    record.removals = std::min(record.removals, kDoublingsMax) + 1;
    record.is_quarantined = true;
    record.quiet_since = s_.now;
  }
  for (const ViewMember& added : change.added) {
    const auto found = records_.find(added.id);
    if (found != records_.end() && found->second.is_quarantined) {
      found->second = {.removals = found->second.removals, .quiet_since = s_.now};
    }
  }
}

void ViewEvidence::on_gap() {
  for (auto& entry : records_) entry.second.is_checked = false;
}

void ViewEvidence::end_check(Record& record, bool in_touch) const {
  if (!record.is_checked) {
    record.lost = 0;
    record.checks = 0;
    return;
  }
  const unsigned kept = in_touch ? kChecksKept : 2;
  const unsigned lost = unsigned{record.lost} << 1 | (record.has_replied ? 0U : 1U);
  record.lost = static_cast<std::uint16_t>(lost & ((1U << kept) - 1));
  record.checks = std::min(record.checks + 1, kept);
}

void ViewEvidence::age(const NodeId& id, Record& record, const Member& member) const {
  const Instant lately = s_.now - kLatelyPeriods * s_.config.probe_interval;
  // The accusations of a member that is out and gone change nothing, and there may be thousands of such members.
  if (member.is_live() || view_->find(id) != nullptr) note_accusers(record, member);
  if (std::erase_if(record.accusers, [&](const Witness& witness) { return witness.heard_at < lately; }) != 0) {
    record.is_accused = !record.accusers.empty() && s_.policy->judge(id, record.accusers, {}).condemned;
  }
  if (record.is_quarantined) {
    const bool is_troubled = !is_answering(member) || std::popcount(record.lost) >= kLostToStayOut ||
                             failure_of(record, member, Standard::to_accept);
    if (is_troubled) record.quiet_since = s_.now;
  } else if (s_.now >= record.quiet_since + view_quarantine(s_.config) * (1 << kDoublingsMax)) {
    record.removals = 0;
  }
}

bool ViewEvidence::needs_check(const Record& record, const Member& member) const {
  if (&member == s_.self || departure_of(member.id(), &member)) return false;
  if (view_->find(member.id()) != nullptr) return record.is_accused || member.state == MemberState::dead;
  return is_answering(member) && (record.is_quarantined || !record.has_view);
}

bool ViewEvidence::is_open(const NodeId& id, const Record& record, const Member* member) const {
  const ViewMember* const entry = view_->find(id);
  if (member == nullptr) return entry != nullptr || is_retained(*view_, id);
  if (!record.accusers.empty() || record.removals != 0) return true;
  if (entry != nullptr) return member->state != MemberState::alive || is_outdated(*entry, *member);
  return member->is_live() || (departure_of(id, member) && is_retained(*view_, id));
}

void ViewEvidence::on_period(bool is_voter, bool in_touch) {
  std::vector<NodeId> checked;
  for (auto entry = records_.begin(); entry != records_.end();) {
    const NodeId id = entry->first;
    Record& record = entry->second;
    const Member* const member = s_.table.find(id);
    end_check(record, in_touch);
    if (member != nullptr) age(id, record, *member);
    const bool is_unmet = in_touch && view_->find(id) != nullptr && (member == nullptr || !member->core);
    record.periods_unmet = is_unmet ? std::min(record.periods_unmet + 1, kLatelyPeriods) : 0;
    record.is_checked = is_voter && member != nullptr && needs_check(record, *member);
    record.has_replied = false;
    if (record.is_checked) checked.push_back(id);
    const bool is_kept = is_open(id, record, member) || (member == s_.self && s_.leaving);
    entry = is_kept ? std::next(entry) : records_.erase(entry);
  }
  if (!checked.empty()) outbox_.send(checked, ViewMessage::Check{++ticket_});
}

// --- judging ---

void ViewEvidence::for_each_open(FunctionRef<void(const NodeId&)> visit) const {
  for (const auto& entry : records_) visit(entry.first);
}

bool ViewEvidence::is_outdated(const ViewMember& entry, const Member& member) const {
  return !entry.is_same(ViewMember::of(member.credential->whole()));
}

std::optional<RemovalReason> ViewEvidence::departure_of(const NodeId& id, const Member* member) const {
  const bool has_verdict = s_.verdicts.evicted_through(id) != Serial{};
  if (member == nullptr) return has_verdict ? std::optional(RemovalReason::evicted) : std::nullopt;
  if (member == s_.self) return s_.leaving ? std::optional(RemovalReason::left) : std::nullopt;
  if (member->state == MemberState::evicted || is_revoked(*member)) return RemovalReason::evicted;
  if (member->state == MemberState::left) return is_force_left(*member) ? RemovalReason::evicted : RemovalReason::left;
  // The authority has given the id a new key. A keymaster's credential does not show that: the keymaster may lie.
  const ViewMember* const entry = view_->find(id);
  const HeldCredential::Parsed& credential = member->credential->credential;
  if (entry == nullptr || entry->identity == credential.identity) return std::nullopt;
  return has_verdict || !credential.is_invited ? std::optional(RemovalReason::evicted) : std::nullopt;
}

std::optional<RemovalReason> ViewEvidence::failure_of(const Record& record, const Member& member,
                                                      Standard standard) const {
  const bool is_strict = standard == Standard::to_propose;
  if ((record.lost & kLastTwo) == kLastTwo) {
    const bool is_dead = member.state == MemberState::dead;
    if (is_dead || (!is_strict && transitions_.judge(member).condemned)) return RemovalReason::silent;
  }
  if (!record.is_accused || std::popcount(record.lost) < (is_strict ? kLostToPropose : kLostToAccept)) {
    return std::nullopt;
  }
  // A member that was only paused answers every check again.
  if (is_strict && (record.checks < kChecksKept || (record.lost & kLastThree) == 0)) return std::nullopt;
  const bool is_heard = s_.now < s_.contacts[member].last_heard + kChecksKept * s_.config.probe_interval;
  return is_heard ? RemovalReason::unstable : RemovalReason::silent;
}

std::optional<RemovalReason> ViewEvidence::reason_to_remove(const NodeId& id, Standard standard) const {
  const bool is_member = view_->find(id) != nullptr;
  if (!is_member && !is_retained(*view_, id)) return std::nullopt;
  const Member* const member = s_.table.find(id);
  if (const auto departure = departure_of(id, member)) return departure;
  if (!is_member) return std::nullopt;
  const Record& record = record_of(id);
  if (record.periods_unmet >= kLatelyPeriods / (standard == Standard::to_propose ? 1 : 2)) return RemovalReason::silent;
  if (member != nullptr) return failure_of(record, *member, standard);
  // This node has forgotten the member, which it does only with members that are gone.
  return s_.floors.find(id) != nullptr ? std::optional(RemovalReason::silent) : std::nullopt;
}

bool ViewEvidence::is_kept_out(const Record& record, Standard standard) const {
  if (!record.is_quarantined) return false;
  const Duration whole = view_quarantine(s_.config) * (1 << (record.removals - 1));
  return s_.now < record.quiet_since + (standard == Standard::to_propose ? whole : whole * 3 / 4);
}

bool ViewEvidence::is_candidate(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || member == s_.self || view_->find(id) != nullptr) return false;
  return is_answering(*member) && !is_revoked(*member) && !is_kept_out(record_of(id), Standard::to_propose);
}

std::optional<ViewMember> ViewEvidence::entry_to_add(const NodeId& id, Standard standard) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || !member->is_live() || departure_of(id, member)) return std::nullopt;
  const Record& record = record_of(id);
  if (const ViewMember* const entry = view_->find(id)) {
    if (entry->identity != member->credential->credential.identity || !is_outdated(*entry, *member))
      return std::nullopt;
  } else if (standard == Standard::to_propose) {
    // A voter without the view would count against the quorum.
    if (!record.has_view || !is_candidate(id)) return std::nullopt;
  } else if (member != s_.self && is_kept_out(record, standard)) {
    return std::nullopt;
  }
  return ViewMember::of(member->credential->whole());
}

bool ViewEvidence::is_in_doubt(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || view_->find(id) == nullptr) return false;
  if (member->state == MemberState::alive) return (record_of(id).lost & kLastThree) != 0;
  return member->state == MemberState::suspect || s_.now < member->state_since + transitions_.window_min();
}

bool ViewEvidence::is_reachable(const ViewVoter& voter) const {
  const Member* const member = s_.table.find(voter.id);
  if (member == nullptr || member->credential->credential.identity != voter.identity) return false;
  if (member == s_.self || is_answering(*member)) return true;
  // A leaving voter still votes.
  const Instant heard = s_.contacts[*member].last_heard;
  return member->state == MemberState::left && !is_force_left(*member) && heard != Instant{} &&
         s_.now < std::max(member->state_since, heard) + s_.config.leave_linger;
}

}  // namespace quorumor
