#include "services/views/view_evidence.h"

#include "base/backoff.h"
#include "membership/load/waits.h"
#include "membership/parts/names.h"
#include "membership/state/transitions.h"
#include "services/access/access.h"
#include "services/crashes/crashes.h"
#include "services/views/chain/ownership.h"
#include "services/views/view_roles.h"

#include <algorithm>
#include <bit>

namespace quorumor {
namespace {

// An accused member is unstable if it has missed so many of the last kChecksKept checks.
constexpr int kMissedToAccept = 5, kMissedToPropose = 6;
// So many missed checks restart a quarantine even without accusations. That is rare on a network with 20 % loss.
constexpr int kMissedToStayOut = 8;
// A failure is remembered for so long after the member has recovered, because its removal may still be decided.
constexpr int kDecisionPeriods = 10;
// With named voters, a member is silent if it has missed the checks of so many periods in a row.
constexpr int kSilentToAccept = 4, kSilentToPropose = 5;

bool is_answering(const Member& member) noexcept { return member.counts() && !member.is_failed(); }

}  // namespace

ViewEvidence::ViewEvidence(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox)
    : s_(host), transitions_(host.transitions), crashes_(host.services.get<Crashes>()), view_(view), outbox_(outbox) {}

// --- collecting ---

const ViewEvidence::Record& ViewEvidence::record_of(const NodeId& id) const {
  static const Record kEmptyRecord{};
  const auto found = records_.find(id);
  return found != records_.end() ? found->second : kEmptyRecord;
}

void ViewEvidence::track(const Member& member) {
  Record& record = records_[member.id()];
  note_accusers(record, member);
  if (!member.is_live()) record.has_view = false;
  if (member.core && member.is_failed() && view_->find(member.id()) != nullptr) {
    record.failed_at = s_.now;
    record.failed_generation = member.core->core.at.generation;
    record.has_crashed = crashes_.has_crashed(member);
  }
  if (record.is_quarantined && !is_answering(member)) record.untroubled_since = s_.now;
}

void ViewEvidence::track_all() {
  for (const Member* const member : s_.table.all()) {
    if (is_open(member->id(), /*record=*/{}, member) || !member->evidence().witnesses().empty()) track(*member);
  }
  for (const ViewMember& entry : view_->members) {
    if (s_.table.find(entry.id) == nullptr) records_.try_emplace(entry.id);
  }
  for (const ViewVoter& voter : view_->retained) records_.try_emplace(voter.id);
}

// An empty record stays, because the view may still list the member. `on_period` drops the record otherwise.
void ViewEvidence::on_erase(const Member& member) { records_[member.id()] = {}; }

// Copies the detector's present accusers. The record keeps them after a refutation, so a flapping member stays accused.
void ViewEvidence::note_accusers(Record& record, const Member& member) const {
  std::vector<Witness>& accusers = record.accusers;
  if (&member == s_.self || member.evidence().witnesses().empty()) return;
  for (const Witness& witness : member.evidence().witnesses()) {
    auto place = std::ranges::lower_bound(accusers, witness.accuser, {}, &Witness::accuser);
    if (place == accusers.end() || place->accuser != witness.accuser) {
      if (accusers.size() >= kWitnessesHeld) continue;  // the detector's own limit for one subject
      place = accusers.emplace(place);
    }
    *place = {witness.accuser, witness.generation, witness.epochs, /*record=*/nullptr, /*heard_at=*/s_.now};
  }
  // `condemned`: the accusers include a death quorum of the member's observers.
  record.is_accused = s_.policy->judge(member.id(), accusers, /*muted=*/{}).condemned;
}

bool ViewEvidence::on_view_stated(const Member& member, const ViewNumber& held) {
  if (held.era != view_->number.era || held.count + kViewsBehindMax < view_->number.count) return false;
  return view_->find(member.id()) == nullptr && !std::exchange(records_[member.id()].has_view, true);
}

// A member that is slow alone must go, because it could get no lease. But the delay may be that of this voter's own
// link, and then the reply to a recent check counts too.
void ViewEvidence::on_reply(const Member& member, std::uint32_t ticket) {
  const std::uint32_t accepted = s_.services.get<Overload>().was_congested() ? kChecksKept : 1;
  const auto found = records_.find(member.id());
  if (found != records_.end() && ticket <= ticket_ && ticket_ - ticket < accepted) found->second.has_replied = true;
}

// Begins the quarantine of members that were removed for silence or loss, and ends that of members that have returned.
void ViewEvidence::on_change(const ViewChange& change) {
  for (const ViewRemoval& removal : change.removed) {
    Record& record = records_[removal.id];
    record.has_view = false;
    if (is_signed_departure(removal.reason)) continue;
    record.removals = std::min(record.removals, kDoublingsMax) + 1;
    record.is_quarantined = true;
    // If this voter saw the failure, it keeps that generation, because the member may have restarted since.
    const Member* const member = s_.table.find(removal.id);
    if (!record.failed_at && member != nullptr && member->core) {
      record.failed_generation = member->core->core.at.generation;
      record.has_crashed = false;
    }
    record.untroubled_since = s_.now;
  }
  for (const ViewMember& added : change.added) {
    const auto found = records_.find(added.id);
    if (found == records_.end() || !found->second.is_quarantined) continue;
    Record& record = found->second;
    const Member* const member = s_.table.find(added.id);
    const bool has_pardon = member != nullptr && is_pardoned(record, *member);
    record = {.pardoned_at = has_pardon ? s_.now : record.pardoned_at,
              .removals = record.removals - (has_pardon ? 1 : 0),
              .untroubled_since = s_.now};
  }
}

// A reply may have been lost while this process was paused, so the open checks do not count. Short stalls of an
// overloaded voter are exempt: its checks wait longer anyway, and it would otherwise never remove a member.
void ViewEvidence::on_gap() {
  if (s_.now < checked_at_ + 2 * s_.services.get<Waits>().for_peer()) return;
  for (auto& entry : records_) entry.second.is_checked = false;
}

void ViewEvidence::on_other_side(const Member& member) {
  if (const auto found = records_.find(member.id()); found != records_.end()) found->second.has_view = false;
}

// Adds the outcome of the last period's check to the history. A period without a check clears the history.
void ViewEvidence::end_check(Record& record, bool in_touch) const {
  if (!record.is_checked) {
    record.missed = 0;
    record.checks = 0;
    return;
  }
  const unsigned kept = in_touch ? kChecksKept : 2;
  const unsigned missed = unsigned{record.missed} << 1 | (record.has_replied ? 0U : 1U);
  record.missed = static_cast<std::uint16_t>(missed & ((1U << kept) - 1));
  record.checks = std::min(record.checks + 1, kept);
}

// Once a period: forgets old failures, pardons, accusations and removals, and restarts a troubled member's quarantine.
void ViewEvidence::age_record(const NodeId& id, Record& record, const Member& member) const {
  const Instant recent_since = s_.now - kRecentPeriods * s_.config.probe_interval;
  if (record.failed_at && member.is_failed()) record.failed_at = s_.now;
  if (record.failed_at && s_.now >= *record.failed_at + kDecisionPeriods * s_.config.probe_interval)
    record.failed_at.reset();
  if (record.pardoned_at && s_.now >= *record.pardoned_at + kPardonPause) record.pardoned_at.reset();
  // The accusations of a member that is out and gone change nothing, and there may be thousands of such members.
  if (member.is_live() || view_->find(id) != nullptr) note_accusers(record, member);
  if (std::erase_if(record.accusers, [&](const Witness& witness) { return witness.heard_at < recent_since; }) != 0) {
    record.is_accused = !record.accusers.empty() && s_.policy->judge(id, record.accusers, /*muted=*/{}).condemned;
  }
  if (record.is_quarantined) {
    const bool is_troubled = !is_answering(member) || std::popcount(record.missed) >= kMissedToStayOut ||
                             failure_of(record, member, EvidenceStandard::to_accept);
    if (is_troubled) record.untroubled_since = s_.now;
  } else if (s_.now >= record.untroubled_since + Backoff::doubling(view_quarantine(s_.config), kDoublingsMax).longest) {
    record.removals = 0;
  }
}

// True if voters are named and anything speaks against this member of the view. `expected` means that this node
// remembers the member from before its restart, and has not met it since.
bool ViewEvidence::gives_cause_for_check(const Member& member) const {
  if (view_->voting != Voting::named || &member == s_.self) return false;
  return member.state != MemberState::alive || !is_answering(member) || member.expected ||
         !member.evidence().witnesses().empty();
}

// While any member is in doubt, marks the next leaders to be checked, so that the next view has a leader that runs.
// Probes need a period for each member, which is too slow when most members have vanished.
void ViewEvidence::watch_leaders() {
  bool has_doubt = false;
  for (auto& [id, record] : records_) {
    record.is_watched = false;
    const Member* const member = s_.table.find(id);
    if (view_->find(id) == nullptr || departure_of(id, member)) continue;
    has_doubt = has_doubt || member == nullptr || (gives_cause_for_check(*member) && !record.has_replied);
  }
  if (!has_doubt) return;
  std::vector<const ViewMember*> by_rank;
  for (const ViewMember& entry : view_->members) by_rank.push_back(&entry);
  const auto last = by_rank.begin() + static_cast<std::ptrdiff_t>(std::min(by_rank.size(), kLeadersChecked));
  std::ranges::partial_sort(by_rank, last, {},
                            [](const ViewMember* entry) { return std::pair(entry->rank, entry->id); });
  std::for_each(by_rank.begin(), last, [this](const ViewMember* entry) { records_[entry->id].is_watched = true; });
}

bool ViewEvidence::needs_check(const Record& record, const Member& member) const {
  if (&member == s_.self || departure_of(member.id(), &member)) return false;
  // After a change of term, a member is awaited until both it and this node have entered that term. No member
  // fails while it is awaited, so the change does not explain the silence of a failed one.
  const bool is_excused = transitions_.awaits(member) && !member.is_failed();
  if (is_excused || s_.ring.newest() == nullptr) return false;  // no check could be answered
  if (view_->find(member.id()) == nullptr) return is_answering(member) && (record.is_quarantined || !record.has_view);
  if (record.is_accused || member.state == MemberState::dead || is_superseded(s_, member)) return true;
  return view_->voting == Voting::named &&
         (record.is_watched || record.has_missed_last(1) || gives_cause_for_check(member));
}

// True if the record is still needed: the member's place may have to change, or its history still counts.
bool ViewEvidence::is_open(const NodeId& id, const Record& record, const Member* member) const {
  if (view_->find_retained(id) != nullptr) return true;
  const ViewMember* const entry = view_->find(id);
  if (member == nullptr) return entry != nullptr;
  if (!record.accusers.empty() || record.removals != 0 || record.pardoned_at) return true;
  if (entry == nullptr) return member->is_live();
  // `is_refusing`: the member's host has refused this node, and the inquiry into a crash is under way.
  return record.is_checked || record.failed_at || member->is_failed() || crashes_.is_refusing(*member) ||
         member->state != MemberState::alive || gives_cause_for_check(*member) || is_superseded(s_, *member) ||
         departure_of(id, member) || is_outdated(*entry, *member);
}

void ViewEvidence::on_period(bool is_voter, bool in_touch) {
  // Under overload replies take longer, so the period of the checks is extended while any is open.
  const auto is_awaited = [](const auto& entry) { return entry.second.is_checked && !entry.second.has_replied; };
  const Duration patience = s_.services.get<Waits>().for_view_reply();
  if (s_.now < checked_at_ + patience && std::ranges::any_of(records_, is_awaited)) return;
  checked_at_ = s_.now;
  const bool is_named_voter = is_voter && view_->voting == Voting::named;
  if (is_named_voter) watch_leaders();
  std::vector<NodeId> checked;
  for (auto entry = records_.begin(); entry != records_.end();) {
    const NodeId id = entry->first;
    Record& record = entry->second;
    const Member* const member = s_.table.find(id);
    end_check(record, in_touch);
    if (member != nullptr) age_record(id, record, *member);
    const bool lacks_claim = in_touch && view_->find(id) != nullptr && (member == nullptr || !member->core);
    record.periods_without_claim = lacks_claim ? std::min(record.periods_without_claim + 1, kRecentPeriods) : 0;
    record.is_checked = is_voter && member != nullptr && needs_check(record, *member);
    record.has_replied = false;
    if (record.is_checked) checked.push_back(id);
    entry = is_open(id, record, member) ? std::next(entry) : records_.erase(entry);
  }
  repeat_at_.reset();
  if (checked.empty()) return;
  ticket_ = ticket_ % (kLeaveTicket - 1) + 1;  // skips the reserved tickets (view_message.h)
  outbox_.send(checked, ViewMessage::Check{ticket_});
  if (is_named_voter) repeat_at_ = s_.now + view_timeout(s_.config);
}

std::optional<Instant> ViewEvidence::repeat_checks() {
  if (!repeat_at_ || s_.now < *repeat_at_) return repeat_at_;
  std::vector<NodeId> silent;
  for (const auto& [id, record] : records_) {
    const bool is_silent = record.is_checked && !record.has_replied && view_->find(id) != nullptr;
    if (is_silent && silent.size() < kRepeatedMax) silent.push_back(id);
  }
  outbox_.send(silent, ViewMessage::Check{ticket_});
  repeat_at_ = silent.empty() ? std::nullopt : std::optional(s_.now + view_timeout(s_.config));
  return repeat_at_;
}

// --- judging ---

void ViewEvidence::for_each_open(FunctionRef<void(const NodeId&)> visit) const {
  for (const auto& entry : records_) visit(entry.first);
}

// The entry that the view should have for the member. It lacks a role that a renewal has removed, even if the member
// ignores that renewal. Only a named voter's role follows the credential in use, as it does where a step's signers and
// a poll's witnesses are counted.
ViewMember ViewEvidence::entry_of(const Member& member) const {
  ViewMember entry = ViewMember::of(member.credential->whole());
  if (entry.roles.empty()) return entry;
  const Principal rights = s_.services.get<Access>().principal_of(member);
  std::erase_if(entry.roles, [&](const std::string& role) {
    return std::ranges::count(rights.roles, role) == 0 && !is_named_vote(role, view_->voting);
  });
  return entry;
}

bool ViewEvidence::is_outdated(const ViewMember& entry, const Member& member) const {
  return !entry.is_same(entry_of(member));
}

// The reason for a removal that a signed record proves, if any. `member` is null if the table lacks it.
std::optional<RemovalReason> ViewEvidence::departure_of(const NodeId& id, const Member* member) const {
  const bool has_verdict = s_.verdicts.evicted_through(id) != Serial{};  // a revocation or a proof
  if (member == nullptr) return has_verdict ? std::optional(RemovalReason::evicted) : std::nullopt;
  if (member->state == MemberState::evicted || is_revoked(*member)) return RemovalReason::evicted;
  if (member->state == MemberState::left && is_force_left(*member)) return RemovalReason::evicted;
  // The authority has given the id a new key. A keymaster's credential does not show that: the keymaster may lie.
  const ViewMember* const entry = view_->find(id);
  const ViewVoter* const retained = view_->find_retained(id);
  const HeldCredential::Parsed& credential = member->credential->credential;
  const bool has_new_key = (entry != nullptr && entry->identity != credential.identity) ||
                           (retained != nullptr && retained->identity != credential.identity);
  if (has_new_key && (has_verdict || !credential.is_invited)) return RemovalReason::evicted;
  if (view_->voting == Voting::named) {
    const bool has_lost_role = retained != nullptr && !member->credential->whole().has_role(kVoterRole);
    if (has_lost_role || has_retired(*member)) return RemovalReason::retired;
  }
  const bool has_left = member == s_.self ? s_.leaving : member->state == MemberState::left;
  return has_left ? std::optional(RemovalReason::left) : std::nullopt;
}

// True if another member holds this member's name, and is in the view or ready to enter. The second condition matters
// because a holder that the view has dropped for silence keeps the name until the detector marks it as failed. Its
// replacement must not be removed meanwhile.
bool ViewEvidence::is_displaced(const Member& member) const {
  return is_superseded(s_, member) && std::ranges::any_of(s_.table.namesakes(member), [this](const Member* other) {
           return !is_superseded(s_, *other) &&
                  (view_->find(other->id()) != nullptr || record_of(other->id()).has_view);
         });
}

// The reason for a removal that follows from this voter's checks and the detector, if any. The header lists the rules.
std::optional<RemovalReason> ViewEvidence::failure_of(const Record& record, const Member& member,
                                                      EvidenceStandard standard) const {
  const bool is_proposing = standard == EvidenceStandard::to_propose;
  const int silent = is_proposing ? kSilentToPropose : kSilentToAccept;
  if (view_->voting == Voting::named && record.has_missed_last(silent)) return RemovalReason::silent;
  // These removals need no check. A displaced member that is gone or has failed is left to the checks below.
  const bool is_gone = crashes_.has_crashed(member) || (is_displaced(member) && may_answer(member));
  if (is_gone) return RemovalReason::silent;
  if (record.has_missed_last(2)) {
    const bool is_dead = member.state == MemberState::dead || is_superseded(s_, member);
    if (is_dead || (!is_proposing && transitions_.judge(member).condemned)) return RemovalReason::silent;
  }
  if (!record.is_accused || std::popcount(record.missed) < (is_proposing ? kMissedToPropose : kMissedToAccept)) {
    return std::nullopt;
  }
  // A proposer needs a full history with a recent miss, because a member that was only paused answers every check
  // again.
  if (is_proposing && (record.checks < kChecksKept || !record.has_missed_any_of_last(3))) return std::nullopt;
  const bool is_heard = s_.now < s_.contacts[member].last_heard + kChecksKept * s_.config.probe_interval;
  return is_heard ? RemovalReason::unstable : RemovalReason::silent;
}

std::optional<RemovalReason> ViewEvidence::reason_to_remove(const NodeId& id, EvidenceStandard standard) const {
  const bool is_member = view_->find(id) != nullptr;
  if (!view_->lists(id)) return std::nullopt;
  const Member* const member = s_.table.find(id);
  const auto departure = departure_of(id, member);
  // Syncs omit members that have left, so a new voter may know only the order of a forced leave. That order may be for
  // an earlier process, so it is enough to accept the removal, but not to propose it.
  if (member == nullptr && standard == EvidenceStandard::to_accept &&
      s_.verdicts.force_left_through(id) != Generation{}) {
    return RemovalReason::evicted;
  }
  if (!is_member) return departure && ends_vote(*departure, view_->voting) ? departure : std::nullopt;
  if (departure) return departure;
  const Record& record = record_of(id);
  // A voter proposes to remove a member without a claim after this many periods, and accepts that after half of them.
  const int claim_wait_periods = view_->voting == Voting::named ? 2 * kSilentToPropose : kRecentPeriods;
  if (record.periods_without_claim >= claim_wait_periods / (standard == EvidenceStandard::to_propose ? 1 : 2))
    return RemovalReason::silent;
  if (member != nullptr) return failure_of(record, *member, standard);
  // This node has forgotten the member, which it does only with members that are gone.
  return s_.floors.find(id) != nullptr ? std::optional(RemovalReason::silent) : std::nullopt;
}

// True if a restart of the member ends its quarantine: only the first time.
bool ViewEvidence::has_second_chance(const Record& record) const { return record.removals == 1; }

bool ViewEvidence::is_self_quarantined() const {
  const Record& record = record_of(s_.id());
  return record.is_quarantined && !has_second_chance(record);
}

// True if the member skips its quarantine because its early failure was a mistake. A firewall can imitate a crash, and
// if the same process answers again, it has not crashed.
bool ViewEvidence::is_pardoned(const Record& record, const Member& member) const {
  return record.has_crashed && !record.pardoned_at && member.core &&
         member.core->core.at.generation == record.failed_generation;
}

// True if a scope of the member would have no leader without it. It is enough to test the scopes within its zone,
// because each wider scope contains one of these.
bool ViewEvidence::is_needed_as_leader(const Member& member, Stays stays) const {
  const ViewMember entry = entry_of(member);
  const auto lacks_leader = [&](const std::string& role) {
    const Among scope{role, entry.zone};
    return std::ranges::none_of(view_->members, [&](const ViewMember& m) { return scope.matches(m) && stays(m.id); });
  };
  return lacks_leader({}) || std::ranges::any_of(entry.roles, lacks_leader);
}

bool ViewEvidence::is_kept_out(const Record& record, const Member& member, EvidenceStandard standard) const {
  if (!record.is_quarantined || is_pardoned(record, member)) return false;
  if (has_second_chance(record) && member.core && member.core->core.at.generation > record.failed_generation)
    return false;
  const auto quarantines = Backoff::doubling(view_quarantine(s_.config), kDoublingsMax);
  const Duration quarantine = Backoff::after(record.removals - 1).pause(quarantines);
  return s_.now <
         record.untroubled_since + (standard == EvidenceStandard::to_propose ? quarantine : quarantine * 3 / 4);
}

bool ViewEvidence::is_candidate(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || member == s_.self || view_->find(id) != nullptr || is_superseded(s_, *member)) return false;
  return is_answering(*member) && !departure_of(id, member) &&
         !is_kept_out(record_of(id), *member, EvidenceStandard::to_propose);
}

// A name stands for one member in a view, so its former holder goes first, or in the same change.
bool ViewEvidence::waits_for_name(const Member& member) const {
  return std::ranges::any_of(s_.table.namesakes(member), [this](const Member* other) {
    return is_superseded(s_, *other) && !may_answer(*other) && view_->find(other->id()) != nullptr &&
           !reason_to_remove(other->id(), EvidenceStandard::to_propose);
  });
}

std::optional<ViewMember> ViewEvidence::entry_to_add(const NodeId& id, EvidenceStandard standard, Stays stays) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || !member->is_live() || departure_of(id, member)) return std::nullopt;
  const Record& record = record_of(id);
  if (const ViewMember* const entry = view_->find(id)) {
    if (entry->identity != member->credential->credential.identity || !is_outdated(*entry, *member))
      return std::nullopt;
  } else if (member == s_.self) {
    // The others know whether this node is in quarantine, so they propose it.
    if (standard == EvidenceStandard::to_propose && view_->voters.size() > 1) return std::nullopt;
  } else {
    const bool is_proposing = standard == EvidenceStandard::to_propose;
    // A voter without the view would count against the quorum.
    if (is_proposing && (!record.has_view || !is_answering(*member))) return std::nullopt;
    if (is_proposing && (is_superseded(s_, *member) || waits_for_name(*member))) return std::nullopt;
    if (is_kept_out(record, *member, standard)) {
      const bool has_missed_check = record.checks == 0 || record.has_missed_last(1);
      if ((is_proposing && has_missed_check) || !is_needed_as_leader(*member, stays)) return std::nullopt;
    }
  }
  return entry_of(*member);
}

bool ViewEvidence::is_in_doubt(const NodeId& id) const {
  const Member* const member = s_.table.find(id);
  if (member == nullptr || view_->find(id) == nullptr) return false;
  if (member->state == MemberState::alive)
    return record_of(id).has_missed_any_of_last(3) || crashes_.is_refusing(*member);
  return member->state == MemberState::suspect || s_.now < member->state_since + transitions_.window_min();
}

bool ViewEvidence::is_reachable(const ViewVoter& voter) const {
  const Member* const member = s_.table.find(voter.id);
  if (member == nullptr || member->credential->credential.identity != voter.identity) return false;
  return member == s_.self || is_answering(*member) || is_lingering(s_, *member);
}

}  // namespace quorumor
