#include "services/events/deliveries.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

bool is_followed_by(EventPosition one, EventPosition next) noexcept {
  return one.generation == next.generation && one.sequence.next() == next.sequence;
}

// The first range that begins after `at`.
template <class Ranges>
auto first_after(Ranges& ranges, EventPosition at) noexcept {
  return std::partition_point(ranges.begin(), ranges.end(), [at](const EventRange& r) { return r.first <= at; });
}

}  // namespace

Deliveries::Verdict Deliveries::judge(const NodeId& origin, EventPosition at) const noexcept {
  const auto found = origins_.find(origin);
  if (found == origins_.end()) return Verdict::news;
  const auto after = first_after(found->second, at);
  if (after == found->second.begin() || std::prev(after)->last < at) return Verdict::news;
  // Only a merged range begins at position zero.
  return std::prev(after)->first == EventPosition{} ? Verdict::too_old : Verdict::delivered;
}

Sequence Deliveries::next(const NodeId& origin, Generation generation) const noexcept {
  const auto found = origins_.find(origin);
  if (found == origins_.end()) return {};
  const auto after = first_after(found->second, {generation, Sequence{std::numeric_limits<std::uint64_t>::max()}});
  if (after == found->second.begin()) return {};
  const EventPosition last = std::prev(after)->last;
  return last.generation == generation ? last.sequence.next().value_or(last.sequence) : Sequence{};
}

bool Deliveries::has(const NodeId& origin, EventRange range) const noexcept {
  const auto found = origins_.find(origin);
  if (found == origins_.end()) return false;
  const auto after = first_after(found->second, range.first);
  return after != found->second.begin() && range.last <= std::prev(after)->last;
}

std::optional<EventRange> Deliveries::first_beyond(const NodeId& origin, EventPosition at) const noexcept {
  const auto found = origins_.find(origin);
  if (found == origins_.end()) return std::nullopt;
  const auto range = std::ranges::upper_bound(found->second, at, {}, &Range::last);
  return range != found->second.end() ? std::optional<EventRange>(*range) : std::nullopt;
}

void Deliveries::add(const NodeId& origin, EventRange range) {
  if (has(origin, range)) return;
  Ranges& ranges = origins_[origin];
  const auto is_apart = [](EventPosition one, EventPosition next) { return one < next && !is_followed_by(one, next); };
  const auto first =
      std::ranges::partition_point(ranges, [&](const Range& r) { return is_apart(r.last, range.first); });
  const auto end = std::find_if(first, ranges.end(), [&](const Range& r) { return is_apart(range.last, r.first); });
  if (first != end) range = {std::min(range.first, first->first), std::max(range.last, std::prev(end)->last)};
  ranges_ = ranges_ + 1 - static_cast<std::size_t>(end - first);
  ranges.insert(ranges.erase(first, end), Range{range, s_.now});
  if (ranges.size() > EventSnapshot::kRangesOfOrigin) merge_lowest(ranges, /*count=*/2);
  unwritten_.insert(origin);
  s_.snapshot_dirty = true;
  enforce_bounds();
}

// Replaces the lowest `count` ranges by one that covers everything up to their end.
void Deliveries::merge_lowest(Ranges& ranges, std::size_t count) {
  const auto last = ranges.begin() + static_cast<std::ptrdiff_t>(count - 1);
  last->first = {};
  for (auto each = ranges.begin(); each != last; ++each) last->touched = std::max(last->touched, each->touched);
  ranges.erase(ranges.begin(), last);
  ranges_ -= count - 1;
}

// The member table holds about half as many origins as this record. So the origin that makes room is a forgotten one.
void Deliveries::enforce_bounds() {
  while (origins_.size() > EventSnapshot::kOriginsMost) {
    const auto worth = [this](const auto& entry) {
      return std::pair(s_.table.find(entry.first) != nullptr, entry.second.back().touched);
    };
    const auto is_less = [&](const auto& a, const auto& b) { return worth(a) < worth(b); };
    erase(std::min_element(origins_.begin(), origins_.end(), is_less));
  }
  while (ranges_ > EventSnapshot::kRangesMost) {
    const auto has_fewer = [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); };
    const auto most = std::max_element(origins_.begin(), origins_.end(), has_fewer);
    static_assert(EventSnapshot::kRangesMost > EventSnapshot::kOriginsMost, "so this origin has two ranges");
    merge_lowest(most->second, /*count=*/2);
    unwritten_.insert(most->first);
  }
}

Deliveries::Origins::iterator Deliveries::erase(Origins::iterator at) {
  ranges_ -= at->second.size();
  unwritten_.erase(at->first);
  return origins_.erase(at);
}

void Deliveries::forget(const NodeId& origin) {
  if (const auto found = origins_.find(origin); found != origins_.end()) erase(found);
}

void Deliveries::touch(const NodeId& origin) {
  if (!origins_.contains(origin)) return;
  unwritten_.insert(origin);
  s_.snapshot_dirty = true;
}

void Deliveries::on_timer() {
  if (s_.now < prune_at_) return;
  prune_at_ = s_.now + kPruneEvery;
  for (auto at = origins_.begin(); at != origins_.end();) {
    prune(at->first, at->second);
    at = at->second.empty() ? erase(at) : std::next(at);
  }
}

void Deliveries::prune(const NodeId& origin, Ranges& ranges) {
  const Member* const member = s_.table.find(origin);
  const bool has_core = member != nullptr && member->core;
  const auto is_old = [this](const Range& r) { return r.touched + kKept <= s_.now; };
  ranges_ -= std::erase_if(ranges, [&](const Range& r) {
    if (!has_core) return is_old(r);
    const bool is_ahead = r.last.generation > member->core->core.at.generation;
    // A merged range that reaches into a future generation would block the present one, so it is dropped at once.
    return is_ahead && (is_old(r) || r.first.generation != r.last.generation);
  });
  const auto last_old = std::find_if(ranges.rbegin(), ranges.rend(), is_old);
  if (last_old != ranges.rend()) merge_lowest(ranges, static_cast<std::size_t>(ranges.rend() - last_old));
}

void Deliveries::restore(const EventSnapshot::Delivered& entry) {
  Ranges& ranges = origins_[entry.origin];
  ranges_ -= ranges.size();
  ranges.clear();
  for (const EventRange& range : entry.ranges) ranges.push_back({range, s_.now});
  ranges_ += ranges.size();
  enforce_bounds();
}

void Deliveries::save(EventSnapshot& out, bool all) const {
  const auto add = [&out](const Origins::value_type& entry) {
    out.delivered.push_back({entry.first, {entry.second.begin(), entry.second.end()}});
  };
  if (all) {
    for (const auto& entry : origins_) add(entry);
  } else {
    for (const NodeId& origin : unwritten_) add(*origins_.find(origin));
  }
}

}  // namespace quorumor
