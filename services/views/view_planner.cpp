#include "services/views/view_planner.h"

#include "membership/state/transitions.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace quorumor {

void ViewPlanner::on_view() {
  wanted_ = {.seed = view_->seed};
  due_ = removals_since_ = additions_since_ = std::nullopt;
  arrivals_ = 0;
  is_stale_ = true;
}

// Drawn voters follow the newest epoch. A view in which all members vote keeps its seed.
Digest ViewPlanner::seed_for(std::size_t added) const {
  const bool is_drawn = view_->members.size() + view_->retained.size() + added > kVotersLeast;
  return is_drawn && s_.ring.newest() != nullptr ? s_.ring.newest()->seed : view_->seed;
}

bool ViewPlanner::is_empty(const ViewChange& change) const noexcept {
  return change.added.empty() && change.removed.empty() && change.seed == view_->seed;
}

ViewPlanner::Findings ViewPlanner::collect() {
  Findings found;
  std::size_t bytes = 0, staying = view_->members.size();
  const std::size_t room = std::min(kViewChangeItemsMax, kViewMembersMax - staying);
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
    if (wanted_.added.size() == room || bytes >= kAddedBytesMax) return;
    if (auto entry = evidence_.entry_to_add(id, Standard::to_propose)) {
      bytes += view_member_size(wanted_.added.emplace_back(std::move(*entry)));
    }
  });
  // When all members leave, the view stays as it is, and they find it on their disks.
  if (staying == 0 && wanted_.added.empty()) wanted_.removed.clear();
  wanted_.seed = seed_for(wanted_.added.size());
  return found;
}

void ViewPlanner::plan() {
  const Findings found = collect();
  const Duration period = s_.config.probe_interval;
  const std::size_t arrivals = found.candidates + wanted_.added.size();
  if (arrivals > std::exchange(arrivals_, arrivals)) arrived_at_ = s_.now;
  const bool has_additions = !wanted_.added.empty() || wanted_.seed != view_->seed;
  removals_since_ = wanted_.removed.empty() ? std::nullopt : std::optional(removals_since_.value_or(s_.now));
  additions_since_ = has_additions ? std::optional(additions_since_.value_or(s_.now)) : std::nullopt;
  due_.reset();
  if (removals_since_) {
    const bool waits_for_cut = found.has_doubt && !found.has_departure;
    due_ = *removals_since_ + (waits_for_cut ? transitions_.window_min() : view_timeout(s_.config) / 2);
  }
  if (additions_since_) {
    const auto quiet = static_cast<int>(std::clamp<std::size_t>(found.candidates, 1, kQuietPeriodsMax));
    keep_earlier(due_, std::max(arrived_at_, *additions_since_) + quiet * period);
    keep_earlier(due_, *additions_since_ + kJoinPeriodsMax * period);
  }
}

std::optional<Instant> ViewPlanner::advance() {
  if (is_stale_ && s_.now >= plan_at_) {
    is_stale_ = false;
    plan_at_ = s_.now + view_timeout(s_.config) / 4;
    plan();
  }
  std::optional<Instant> next = is_stale_ ? std::optional(plan_at_) : std::nullopt;
  if (due_ && !is_due()) keep_earlier(next, std::max(*due_, held_until_));
  return next;
}

std::optional<ViewChange> ViewPlanner::propose(unsigned refused) {
  plan();
  if (is_empty(wanted_) || s_.now < held_until_) return std::nullopt;
  if (refused < 2) return wanted_;
  // Each item stays with a chance that halves from proposal to proposal, down to about one item, and then starts over.
  const std::size_t items = wanted_.added.size() + wanted_.removed.size();
  const std::uint64_t odds = std::uint64_t{2}
                             << ((refused - 2) % std::max<unsigned>(1, static_cast<unsigned>(std::bit_width(items))));
  const std::uint64_t sure = s_.public_rng.below(std::max<std::size_t>(items, 1));
  std::uint64_t place = 0;
  const auto is_dropped = [&](const auto&) { return place++ != sure && s_.public_rng.below(odds) != 0; };
  ViewChange part = wanted_;
  std::erase_if(part.added, is_dropped);
  std::erase_if(part.removed, is_dropped);
  if (items > 0 && view_->voters.size() < view_->members.size()) part.seed = view_->seed;
  return part;
}

bool ViewPlanner::accepts(const ViewChange& change) const {
  const Keyring::Entry* const epoch = s_.ring.newest();
  if (change.seed != view_->seed && (epoch == nullptr || change.seed != epoch->seed)) return false;
  const auto is_justified = [&](const ViewRemoval& removal) {
    const auto reason = evidence_.reason_to_remove(removal.id, Standard::to_accept);
    // Only a signed departure may lower the number of tolerated liars.
    return reason && (is_signed_departure(*reason) || !is_signed_departure(removal.reason));
  };
  const auto is_entitled = [&](const ViewMember& added) {
    const auto entry = evidence_.entry_to_add(added.id, Standard::to_accept);
    return entry && entry->is_same(added);
  };
  return (s_.without.removal_evidence || std::ranges::all_of(change.removed, is_justified)) &&
         std::ranges::all_of(change.added, is_entitled);
}

}  // namespace quorumor
