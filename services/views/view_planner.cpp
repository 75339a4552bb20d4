#include "services/views/view_planner.h"

#include "base/backoff.h"
#include "membership/state/transitions.h"
#include "services/views/chain/ownership.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

namespace quorumor {
namespace {

// An item of a change is named by its member's id. A new seed has no member, and gets this id.
constexpr NodeId kSeedItem{};

std::set<NodeId> items_of(const ViewChange& change, const AgreedView& view) {
  std::set<NodeId> out;
  for (const ViewMember& added : change.added) out.insert(added.id);
  for (const ViewRemoval& removal : change.removed) out.insert(removal.id);
  if (change.seed != view.seed) out.insert(kSeedItem);
  return out;
}

bool would_lead(const AgreedView& view, const ViewMember& added) {
  const auto lacks_leader = [&](const std::string& role) { return leader_of(view, {role, added.zone}) == nullptr; };
  return lacks_leader({}) || std::ranges::any_of(added.roles, lacks_leader);
}

}  // namespace

void ViewPlanner::on_view() {
  wanted_ = {.seed = view_->seed};
  due_ = removals_since_ = additions_since_ = std::nullopt;
  asked_since_.reset();
  ready_.reset();
  next_view_cache_.clear();
  arrivals_ = 0;
  is_paused_ = false;
  is_stale_ = true;
}

// Drawn voters follow the newest epoch. A view in which all members vote keeps its seed.
Digest ViewPlanner::seed_for(std::size_t added) const {
  const bool is_drawn = view_->candidates() + (view_->voting == Voting::everybody ? added : 0) > kDrawnVotersMin;
  return is_drawn && s_.ring.newest() != nullptr ? s_.ring.newest()->seed : view_->seed;
}

bool ViewPlanner::is_empty(const ViewChange& change) const noexcept {
  return change.added.empty() && change.removed.empty() && change.seed == view_->seed;
}

// Fills `wanted_` from the evidence.
ViewPlanner::Findings ViewPlanner::collect() {
  Findings found;
  std::size_t staying = view_->members.size();
  wanted_ = {};
  evidence_.for_each_open([&](const NodeId& id) {
    if (const auto reason = evidence_.reason_to_remove(id, EvidenceStandard::to_propose)) {
      if (wanted_.removed.size() == kViewChangeItemsMax) return;
      wanted_.removed.push_back({id, *reason});
      found.has_departure = found.has_departure || is_signed_departure(*reason);
      staying -= view_->find(id) != nullptr ? 1 : 0;
      return;
    }
    found.has_doubt = found.has_doubt || evidence_.is_in_doubt(id);
    found.candidates += evidence_.is_candidate(id) ? 1 : 0;
  });
  collect_additions();
  found.is_emptied = staying == 0 && wanted_.added.empty();
  wanted_.seed = seed_for(wanted_.added.size());
  return found;
}

void ViewPlanner::collect_additions() {
  std::size_t bytes = 0;
  const std::size_t room = std::min(kViewChangeItemsMax, kViewMembersMax - view_->members.size());
  const auto stays = [this](const NodeId& id) {
    return !std::ranges::binary_search(wanted_.removed, id, {}, &ViewRemoval::id);
  };
  evidence_.for_each_open([&](const NodeId& id) {
    if (wanted_.added.size() == room || bytes >= kAddedBytesMax || !stays(id)) return;
    if (auto entry = evidence_.entry_to_add(id, EvidenceStandard::to_propose, stays)) {
      bytes += view_member_size(wanted_.added.emplace_back(std::move(*entry)));
    }
  });
}

// Pauses each item from its second refusal on. A pause must outlast one rotation of the proposers, so it is longer with
// more voters.
void ViewPlanner::on_refused(const ViewChange& own) {
  const Duration unit =
      s_.config.probe_interval * static_cast<int>(std::clamp<std::size_t>(view_->voters.size() / 3, 1, 4));
  for (const NodeId& id : items_of(own, *view_)) {
    Refusals& refused = refused_[id];
    if (++refused.times < 2) continue;
    refused.paused_until =
        s_.now + Backoff::after(refused.times - 2).pause(Backoff::doubling(unit, kPauseDoublingsMax));
  }
  is_stale_ = true;
}

// Removes the paused items from `wanted_`. If all items are paused, it removes none and returns false.
bool ViewPlanner::drop_paused_items() {
  if (refused_.empty()) return true;
  const std::set<NodeId> items = items_of(wanted_, *view_);
  std::erase_if(refused_, [&items](const auto& refused) { return !items.contains(refused.first); });
  const auto is_item_paused = [this](const NodeId& id) {
    const auto found = refused_.find(id);
    return found != refused_.end() && s_.now < found->second.paused_until;
  };
  if (std::ranges::all_of(items, is_item_paused)) return false;
  std::erase_if(wanted_.added, [&](const ViewMember& added) { return is_item_paused(added.id); });
  std::erase_if(wanted_.removed, [&](const ViewRemoval& removal) { return is_item_paused(removal.id); });
  if (is_item_paused(kSeedItem)) wanted_.seed = view_->seed;
  return true;
}

// Sets `wanted_` and `due_`.
void ViewPlanner::plan() {
  const Findings found = collect();
  // When all members leave, the view stays as it is, and they find it on their disks.
  if (found.is_emptied) wanted_.removed.clear();
  due_.reset();
  is_paused_ = !drop_paused_items() && !is_empty(wanted_);
  if (is_paused_) return;
  schedule_removals(found);
  schedule_additions(found);
}

// Members that crash together should leave in one view, so failures wait while another member is in doubt.
void ViewPlanner::schedule_removals(const Findings& found) {
  removals_since_ = wanted_.removed.empty() ? std::nullopt : std::optional(removals_since_.value_or(s_.now));
  if (!removals_since_) return;
  const bool waits_for_others = found.has_doubt && !found.has_departure;
  due_ = *removals_since_ + (waits_for_others ? transitions_.window_min() : view_timeout(s_.config) / 2);
}

// Members that start together should enter in one view, so additions wait for a lull in the arrivals.
void ViewPlanner::schedule_additions(const Findings& found) {
  const Duration period = s_.config.probe_interval;
  const std::size_t arrivals = found.candidates + wanted_.added.size();
  if (arrivals > std::exchange(arrivals_, arrivals)) last_arrival_at_ = s_.now;
  const bool has_additions = !wanted_.added.empty() || wanted_.seed != view_->seed;
  additions_since_ = has_additions ? std::optional(additions_since_.value_or(s_.now)) : std::nullopt;
  if (!additions_since_) return;
  const auto quiet_periods = static_cast<int>(std::clamp<std::size_t>(found.candidates, 1, kQuietPeriodsMax));
  keep_earlier(due_, std::max(last_arrival_at_, *additions_since_) + quiet_periods * period);
  keep_earlier(due_, *additions_since_ + kJoinPeriodsMax * period);
  // A role or zone without a leader waits half as long.
  const Instant halfway = *additions_since_ + kJoinPeriodsMax / 2 * period;
  const auto leads = [this](const ViewMember& added) { return would_lead(*view_, added); };
  if (due_ > halfway && std::ranges::any_of(wanted_.added, leads)) due_ = halfway;
}

// True if the change leads to a view whose voters can go on deciding. If their answers are missing, they are asked.
bool ViewPlanner::keeps_quorum(const ViewChange& change) {
  constexpr std::size_t kCachedViewsMax = 8;
  if (is_empty(change)) return false;
  if (next_view_cache_.size() >= kCachedViewsMax) next_view_cache_.clear();
  const auto [outcome, is_new] = next_view_cache_.try_emplace(change_value(*view_, encode_view_change(change)));
  if (is_new) outcome->second = apply_change(*view_, change);
  return outcome->second && able_.has_quorum(*outcome->second);
}

void ViewPlanner::omit_silent_new_voters(ViewChange& change) const {
  std::erase_if(change.added, [this](const ViewMember& added) {
    return !view_->lists(added.id) && added.may_vote(view_->voting) && !able_.has_answered(added.id);
  });
}

// Omits the items that would end a vote: a lost role, a departure, and a new draw. An eviction is never put off.
void ViewPlanner::keep_present_voters(ViewChange& change) const {
  std::erase_if(change.added, [this](const ViewMember& added) {
    return view_->voter_index(added.id) && !added.may_vote(view_->voting);
  });
  std::erase_if(change.removed, [this](const ViewRemoval& removal) {
    return view_->voter_index(removal.id) && ends_vote(removal.reason, view_->voting) &&
           removal.reason != RemovalReason::evicted;
  });
  change.seed = view_->seed;
}

// Sets `ready_` to the wanted change if that keeps a quorum. Once the voters have had time to answer, a part will do.
void ViewPlanner::find_ready() {
  if (!asked_since_) asked_since_ = s_.now;
  ready_ = wanted_;
  if (keeps_quorum(*ready_)) return;
  if (s_.now >= *asked_since_ + 2 * view_timeout(s_.config)) {
    omit_silent_new_voters(*ready_);
    if (keeps_quorum(*ready_)) return;
    keep_present_voters(*ready_);
    if (keeps_quorum(*ready_)) return;
  }
  ready_.reset();
}

// Requires: `due_` is set.
Instant ViewPlanner::propose_at() const { return std::max(*due_, held_until_); }

// The new voters are asked ahead, so that their answers are there when the change is due.
Instant ViewPlanner::ask_voters_at() const { return propose_at() - view_timeout(s_.config); }

bool ViewPlanner::awaits_answers() const { return due_ && !ready_ && s_.now >= ask_voters_at(); }

// New evidence needs a new plan. So do missing answers: at once to ask the voters, and after each timeout to ask again.
bool ViewPlanner::needs_plan() const {
  if (is_stale_ && s_.now >= next_plan_at_) return true;
  return awaits_answers() && (!asked_since_ || s_.now >= next_plan_at_ + view_timeout(s_.config));
}

std::optional<Instant> ViewPlanner::next_deadline() const {
  std::optional<Instant> next = is_stale_ ? std::optional(next_plan_at_) : std::nullopt;
  if (awaits_answers()) {
    keep_earlier(next, next_plan_at_ + view_timeout(s_.config));
  } else if (due_ && !is_due()) {
    keep_earlier(next, ready_ ? propose_at() : ask_voters_at());
  }
  return next;
}

std::optional<Instant> ViewPlanner::advance() {
  if (needs_plan()) {
    is_stale_ = false;
    next_plan_at_ = s_.now + view_timeout(s_.config) / 4;
    plan();
    ready_.reset();
    if (awaits_answers()) {
      find_ready();
    } else {
      asked_since_.reset();
    }
  }
  return next_deadline();
}

std::optional<ViewChange> ViewPlanner::propose(unsigned refused) {
  plan();
  ready_.reset();
  if (is_empty(wanted_) || is_paused_ || s_.now < held_until_) return std::nullopt;
  find_ready();
  // An item whose pause is over brings its earlier refusals along, so that it does not block the others again.
  for (const auto& item : refused_) {
    if (s_.now >= item.second.paused_until) refused = std::max(refused, item.second.times);
  }
  if (!ready_ || refused < 2) return ready_;
  const ViewChange part = random_part_of(*ready_, refused);
  return keeps_quorum(part) ? part : ready_;
}

// Voters do not say which item they refuse, so the proposer tries random parts. One item always stays. Each other one
// stays with a chance of 1 in `odds`. That chance halves with each refusal, down to about one item, and starts over.
// Requires: refused >= 2.
ViewChange ViewPlanner::random_part_of(const ViewChange& change, unsigned refused) {
  const std::size_t items = change.added.size() + change.removed.size();
  const std::uint64_t odds = std::uint64_t{2}
                             << ((refused - 2) % std::max<unsigned>(1, static_cast<unsigned>(std::bit_width(items))));
  const std::uint64_t kept_index = s_.public_rng.below(std::max<std::size_t>(items, 1));
  std::uint64_t index = 0;
  const auto is_dropped = [&](const auto&) { return index++ != kept_index && s_.public_rng.below(odds) != 0; };
  ViewChange part = change;
  std::erase_if(part.added, is_dropped);
  std::erase_if(part.removed, is_dropped);
  // The new seed may be the refused item, and voters that are already drawn can do without it.
  if (items > 0 && view_->voters.size() < view_->candidates()) part.seed = view_->seed;
  return part;
}

bool ViewPlanner::accepts(const ViewChange& change, const AgreedView& next) {
  const Keyring::Entry* const epoch = s_.ring.newest();
  // A proposer that could choose any seed could choose the voters.
  if (change.seed != view_->seed && (epoch == nullptr || change.seed != epoch->seed)) return false;
  const auto is_justified = [&](const ViewRemoval& removal) {
    const auto reason = evidence_.reason_to_remove(removal.id, EvidenceStandard::to_accept);
    // Only a signed departure may lower the number of tolerated liars, or end a named vote.
    return reason && (is_signed_departure(*reason) || !is_signed_departure(removal.reason)) &&
           (ends_vote(*reason, view_->voting) || !ends_vote(removal.reason, view_->voting));
  };
  const auto stays = [&next](const NodeId& id) { return next.find(id) != nullptr; };
  const auto is_entitled = [&](const ViewMember& added) {
    const auto entry = evidence_.entry_to_add(added.id, EvidenceStandard::to_accept, stays);
    return entry && entry->is_same(added);
  };
  return (s_.without.removal_evidence || std::ranges::all_of(change.removed, is_justified)) &&
         std::ranges::all_of(change.added, is_entitled) && able_.has_quorum(next);
}

}  // namespace quorumor
