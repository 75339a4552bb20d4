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

std::set<NodeId> items_of(const ViewChange& change, const AgreedView& view) {
  std::set<NodeId> out;
  for (const ViewMember& added : change.added) out.insert(added.id);
  for (const ViewRemoval& removal : change.removed) out.insert(removal.id);
  if (change.seed != view.seed) out.insert(NodeId{});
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
  outcomes_.clear();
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

ViewPlanner::Findings ViewPlanner::collect() {
  Findings found;
  std::size_t staying = view_->members.size();
  wanted_ = {};
  evidence_.for_each_open([&](const NodeId& id) {
    if (const auto reason = evidence_.reason_to_remove(id, Standard::to_propose)) {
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
    if (auto entry = evidence_.entry_to_add(id, Standard::to_propose, stays)) {
      bytes += view_member_size(wanted_.added.emplace_back(std::move(*entry)));
    }
  });
}

// More voters need longer for a turn, which the pause must outlast.
void ViewPlanner::on_refused(const ViewChange& own) {
  const Duration unit =
      s_.config.probe_interval * static_cast<int>(std::clamp<std::size_t>(view_->voters.size() / 3, 1, 4));
  for (const NodeId& id : items_of(own, *view_)) {
    Refused& refused = refused_[id];
    if (++refused.times < 2) continue;
    refused.until = s_.now + Backoff::after(refused.times - 2).pause(Backoff::doubling(unit, kPauseDoublingsMax));
  }
  is_stale_ = true;
}

// False if all items pause. These then stay.
bool ViewPlanner::drop_paused() {
  if (refused_.empty()) return true;
  const std::set<NodeId> items = items_of(wanted_, *view_);
  std::erase_if(refused_, [&items](const auto& refused) { return !items.contains(refused.first); });
  const auto pauses = [this](const NodeId& id) {
    const auto found = refused_.find(id);
    return found != refused_.end() && s_.now < found->second.until;
  };
  if (std::ranges::all_of(items, pauses)) return false;
  std::erase_if(wanted_.added, [&](const ViewMember& added) { return pauses(added.id); });
  std::erase_if(wanted_.removed, [&](const ViewRemoval& removal) { return pauses(removal.id); });
  if (pauses(NodeId{})) wanted_.seed = view_->seed;
  return true;
}

void ViewPlanner::plan() {
  const Findings found = collect();
  // When all members leave, the view stays as it is, and they find it on their disks.
  if (found.is_emptied) wanted_.removed.clear();
  due_.reset();
  is_paused_ = !drop_paused() && !is_empty(wanted_);
  if (is_paused_) return;
  const Duration period = s_.config.probe_interval;
  const std::size_t arrivals = found.candidates + wanted_.added.size();
  if (arrivals > std::exchange(arrivals_, arrivals)) arrived_at_ = s_.now;
  const bool has_additions = !wanted_.added.empty() || wanted_.seed != view_->seed;
  removals_since_ = wanted_.removed.empty() ? std::nullopt : std::optional(removals_since_.value_or(s_.now));
  additions_since_ = has_additions ? std::optional(additions_since_.value_or(s_.now)) : std::nullopt;
  if (removals_since_) {
    const bool waits_for_cut = found.has_doubt && !found.has_departure;
    due_ = *removals_since_ + (waits_for_cut ? transitions_.window_min() : view_timeout(s_.config) / 2);
  }
  if (additions_since_) {
    const auto quiet = static_cast<int>(std::clamp<std::size_t>(found.candidates, 1, kQuietPeriodsMax));
    keep_earlier(due_, std::max(arrived_at_, *additions_since_) + quiet * period);
    keep_earlier(due_, *additions_since_ + kJoinPeriodsMax * period);
    // A role or zone without a leader waits half as long.
    const Instant halfway = *additions_since_ + kJoinPeriodsMax / 2 * period;
    const auto leads = [this](const ViewMember& added) { return would_lead(*view_, added); };
    if (due_ > halfway && std::ranges::any_of(wanted_.added, leads)) due_ = halfway;
  }
}

bool ViewPlanner::keeps_quorum(const ViewChange& change) {
  constexpr std::size_t kOutcomesMax = 8;
  if (is_empty(change)) return false;
  if (outcomes_.size() >= kOutcomesMax) outcomes_.clear();
  const auto [outcome, is_new] = outcomes_.try_emplace(change_value(*view_, encode_view_change(change)));
  if (is_new) outcome->second = apply_change(*view_, change);
  return outcome->second && able_.has_quorum(*outcome->second);
}

void ViewPlanner::find_ready() {
  if (!asked_since_) asked_since_ = s_.now;
  ready_ = wanted_;
  if (keeps_quorum(*ready_)) return;
  if (s_.now >= *asked_since_ + 2 * view_timeout(s_.config)) {
    std::erase_if(ready_->added, [this](const ViewMember& added) {
      return !view_->lists(added.id) && added.may_vote(view_->voting) && !able_.has_answered(added.id);
    });
    if (keeps_quorum(*ready_)) return;
    std::erase_if(ready_->added, [this](const ViewMember& added) {
      return view_->voter_index(added.id) && !added.may_vote(view_->voting);
    });
    std::erase_if(ready_->removed, [this](const ViewRemoval& removal) {
      return view_->voter_index(removal.id) && ends_vote(removal.reason, view_->voting) &&
             removal.reason != RemovalReason::evicted;
    });
    ready_->seed = view_->seed;
    if (keeps_quorum(*ready_)) return;
  }
  ready_.reset();
}

std::optional<Instant> ViewPlanner::advance() {
  const Duration timeout = view_timeout(s_.config);
  // The new voters are asked ahead, so that their answers are there when the change is due.
  const auto ask_at = [&] { return std::max(*due_, held_until_) - timeout; };
  const auto lacks_answers = [&] { return due_ && !ready_ && s_.now >= ask_at(); };
  if ((is_stale_ && s_.now >= plan_at_) || (lacks_answers() && (!asked_since_ || s_.now >= plan_at_ + timeout))) {
    is_stale_ = false;
    plan_at_ = s_.now + timeout / 4;
    plan();
    ready_.reset();
    if (lacks_answers()) {
      find_ready();
    } else {
      asked_since_.reset();
    }
  }
  std::optional<Instant> next = is_stale_ ? std::optional(plan_at_) : std::nullopt;
  if (lacks_answers()) {
    keep_earlier(next, plan_at_ + timeout);
  } else if (due_ && !is_due()) {
    keep_earlier(next, ready_ ? std::max(*due_, held_until_) : ask_at());
  }
  return next;
}

std::optional<ViewChange> ViewPlanner::propose(unsigned refused) {
  plan();
  ready_.reset();
  if (is_empty(wanted_) || is_paused_ || s_.now < held_until_) return std::nullopt;
  find_ready();
  for (const auto& item : refused_) {
    if (s_.now >= item.second.until) refused = std::max(refused, item.second.times);
  }
  if (!ready_ || refused < 2) return ready_;
  // Each item stays with a chance that halves from proposal to proposal, down to about one item, and then starts over.
  const std::size_t items = ready_->added.size() + ready_->removed.size();
  const std::uint64_t odds = std::uint64_t{2}
                             << ((refused - 2) % std::max<unsigned>(1, static_cast<unsigned>(std::bit_width(items))));
  const std::uint64_t sure = s_.public_rng.below(std::max<std::size_t>(items, 1));
  std::uint64_t place = 0;
  const auto is_dropped = [&](const auto&) { return place++ != sure && s_.public_rng.below(odds) != 0; };
  ViewChange part = *ready_;
  std::erase_if(part.added, is_dropped);
  std::erase_if(part.removed, is_dropped);
  if (items > 0 && view_->voters.size() < view_->candidates()) part.seed = view_->seed;
  return keeps_quorum(part) ? part : ready_;
}

bool ViewPlanner::accepts(const ViewChange& change, const AgreedView& next) {
  const Keyring::Entry* const epoch = s_.ring.newest();
  if (change.seed != view_->seed && (epoch == nullptr || change.seed != epoch->seed)) return false;
  const auto is_justified = [&](const ViewRemoval& removal) {
    const auto reason = evidence_.reason_to_remove(removal.id, Standard::to_accept);
    // Only a signed departure may lower the number of tolerated liars, or end a named vote.
    return reason && (is_signed_departure(*reason) || !is_signed_departure(removal.reason)) &&
           (ends_vote(*reason, view_->voting) || !ends_vote(removal.reason, view_->voting));
  };
  const auto stays = [&next](const NodeId& id) { return next.find(id) != nullptr; };
  const auto is_entitled = [&](const ViewMember& added) {
    const auto entry = evidence_.entry_to_add(added.id, Standard::to_accept, stays);
    return entry && entry->is_same(added);
  };
  return (s_.without.removal_evidence || std::ranges::all_of(change.removed, is_justified)) &&
         std::ranges::all_of(change.added, is_entitled) && able_.has_quorum(next);
}

}  // namespace quorumor
