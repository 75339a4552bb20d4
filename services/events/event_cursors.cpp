#include "services/events/event_cursors.h"

#include "membership/parts/peers/sampler.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

constexpr Duration kBodyWait = 10s;

// A stored cursor's range begins at kBeforeAll, plus these flags as a sequence.
constexpr std::uint64_t kNoticeOwed = 1;  // the notice of a loss is delayed
constexpr std::uint64_t kHolePassed = 2;  // the cursor is past the first hole, and nothing has reported that hole

bool has_cursor_flag(const EventRange& range, std::uint64_t flag) {
  const std::uint64_t flags = range.first.sequence.value - Deliveries::kBeforeAll.sequence.value;
  return range.first.generation == Generation{} && flags <= (kNoticeOwed | kHolePassed) && (flags & flag) != 0;
}

// A stored record can state where an undelivered history ends, as a first range from (0, its sequence) to (0, its
// generation). No honest event has the generation 0. The range of the cursor, if there is one, begins right after that.
void put_history(std::vector<EventRange>& ranges, EventPosition history, std::size_t ranges_max) {
  const EventRange stated{{{}, history.sequence}, {{}, Sequence{history.generation.value}}};
  if (stated.last <= stated.first || stated.last.sequence.value == std::numeric_limits<std::uint64_t>::max()) return;
  // A liar can sign events of that generation, and the ranges must stay in order.
  if (ranges.size() > 1 && ranges[1].first.generation == Generation{}) return;
  if (ranges.front().last.generation == Generation{}) {
    ranges.front() = stated;
  } else if (ranges.size() < ranges_max) {
    ranges.front().first = {{}, Sequence{stated.last.sequence.value + 1}};
    ranges.insert(ranges.begin(), stated);
  }
}

// Returns that end, or zero. Its range is replaced with kBeforeAll.
EventPosition take_history(std::vector<EventRange>& ranges) {
  if (ranges.front().last.generation != Generation{} || ranges.front().last <= Deliveries::kBeforeAll) return {};
  const EventRange stated = std::exchange(ranges.front(), {Deliveries::kBeforeAll, Deliveries::kBeforeAll});
  return {Generation{stated.last.sequence.value}, stated.first.sequence};
}

// True if the range begins the numbers again after `before`, as after a lost disk.
bool starts_again(EventPosition before, const EventRange& range) {
  return before.generation != Generation{} && before.generation < range.first.generation &&
         range.first.sequence == Sequence{1};
}

bool awaits_body(const Member* origin, Generation generation) {
  if (origin == nullptr || !origin->core) return false;
  return origin->core->core.at.generation < generation || (origin->is_live() && !origin->body);
}

// Extends a range to `end`, and merges it with the later ranges that it then touches.
void extend(std::vector<EventRange>& ranges, std::vector<EventRange>::iterator range, EventPosition end) {
  range->last = std::max(range->last, end);
  auto rest = std::next(range);
  for (; rest != ranges.end() && position_before(rest->first) <= range->last; ++rest) {
    range->last = std::max(range->last, rest->last);
  }
  ranges.erase(std::next(range), rest);
}

}  // namespace

// True if `last` adds no event to `settled`: its generation continues the numbers, or starts them again. The numbers
// are taken at face value unless the origin's body states where that generation began.
bool EventCursors::Cursor::continues_with(EventPosition last, bool is_start, const Member* origin) const noexcept {
  if (last <= settled) return true;
  if (last.generation == settled.generation) return false;
  if (last.sequence == Sequence{}) return true;
  if (origin != nullptr && origin->core && origin->body) {
    const FormerEvents former(origin->body->fields().former_events);
    const auto start = former.last_through(Generation{last.generation.value - 1});
    if (start && (last.generation == origin->core->core.at.generation || former.has(last.generation))) {
      return last.sequence <= start->sequence && EventPosition{start->generation, start->sequence} <= settled;
    }
  }
  return last.sequence == settled.sequence || (last.sequence < settled.sequence && is_start);
}

// --- what exists ---

EventCursors::Cursor& EventCursors::open(const NodeId& origin) {
  const auto [entry, is_new] = cursors_.try_emplace(origin);
  if (is_new) deliveries_.add(origin, Deliveries::kBeforeAll);  // the range that `save` extends
  Cursor& cursor = entry->second;
  Member* const member = s_.table.find(origin);
  if (member == nullptr || cursor.knows_history) return cursor;
  // A refutation does not clear the flag `failed`.
  const bool is_back = member->state == MemberState::alive || (member->is_live() && !member->is_failed());
  // A sync brings claims before it ends this node's absence.
  const bool is_absent = joined_at_ && syncs_.has_lost_touch();
  if (starts_[*member] < Start::doubtful && (is_absent || (starts_[*member] == Start::out_of_reach && is_back))) {
    starts_.own(*member) = Start::doubtful;
  }
  cursor.knows_history = starts_[*member] >= Start::doubtful;
  return cursor;
}

// The join stays in the past if the clock is set back.
void EventCursors::note_joined() {
  if (joined_at_ || s_.joined) joined_at_ = std::min(joined_at_.value_or(s_.wall_now()), s_.wall_now());
}

void EventCursors::note_history(const NodeId& origin, EventPosition last, bool is_final) {
  Cursor& cursor = open(origin);
  if (cursor.knows_history) return;
  cursor.history = std::max(cursor.history, last);
  cursor.knows_history = is_final && s_.joined;
  if (cursor.knows_history && last.sequence != Sequence{}) deliveries_.touch(origin);
}

// A claim may be much older than this node's join, so it ends the history only if its process is younger. A start in
// the future shows only that a clock was once ahead.
void EventCursors::on_claim(const Member& origin) {
  if (&origin == s_.self || !origin.core) return;
  note_joined();
  const auto& claim = origin.core->core;
  const WallTime began = began_at(claim.at.generation);
  const bool is_younger =
      joined_at_ && began > *joined_at_ + EventStore::kSkew && began < s_.wall_now() + EventStore::kSkew;
  const EventPosition last = position_before({claim.at.generation, claim.next_event});
  if (last.sequence == Sequence{} && !cursors_.contains(origin.id())) {
    if (is_younger && starts_[origin] < Start::doubtful) starts_.own(origin) = Start::counted;
    return;
  }
  Cursor& cursor = open(origin.id());
  note_history(origin.id(), last, is_younger);
  std::erase_if(cursor.marks, [&last](const Mark& mark) { return mark.last.generation > last.generation; });
  // A crash can lose the last numbers, and the new process may replace its first claim at once.
  const bool repeats_numbers = last.sequence < cursor.settled.sequence && s_.wall_now() < began + EventStore::kSkew;
  add_mark(origin.id(), cursor, {last, s_.now, claim.at.incarnation == Incarnation{1} || repeats_numbers});
}

// Half of the numbers count as ahead of the known one, as in event_gaps.cpp.
void EventCursors::on_stated(const Member& origin, std::uint32_t next) {
  if (!origin.core) return;
  const auto& claim = origin.core->core;
  const auto found = cursors_.find(origin.id());
  if (found == cursors_.end() && next <= 1) {
    starts_.own(origin) = Start::counted;
    return;
  }
  note_running(origin);
  on_claim(origin);
  Cursor& cursor = open(origin.id());
  EventPosition last = position_before({claim.at.generation, claim.next_event});
  if (cursor.settled.generation == last.generation) last = std::max(last, cursor.settled);
  const std::uint32_t ahead = next - 1 - static_cast<std::uint32_t>(last.sequence.value);
  const bool is_behind = ahead > std::numeric_limits<std::uint32_t>::max() / 2;
  if (is_behind || std::numeric_limits<std::uint64_t>::max() - last.sequence.value < ahead) return;
  last.sequence.value += ahead;
  note_history(origin.id(), last, /*is_final=*/true);
  add_mark(origin.id(), cursor, {last, s_.now});
}

void EventCursors::on_verified(const EventKey& key, WallTime sent_at, bool is_running) {
  note_joined();
  const Member* const origin = s_.table.find(key.origin);
  if (origin != nullptr && is_running) note_running(*origin);
  if (origin != nullptr) on_claim(*origin);
  // A sync brings old events first, and the history goes on after them.
  const bool ends_history = joined_at_ && sent_at + EventStore::kSkew > *joined_at_;
  note_history(key.origin, position_before(key.at), ends_history);
}

void EventCursors::on_future(const EventKey& key, std::chrono::milliseconds ttl) {
  const Member* const origin = s_.table.find(key.origin);
  if (origin != nullptr) on_claim(*origin);
  if (origin != nullptr && origin->core && key.at.generation < origin->core->core.at.generation) {
    // The event was sent before the present process began, whatever time it states. A process that this node has
    // only known as failed counts as having ended before the join.
    const WallTime joined = joined_at_.value_or(s_.wall_now());
    const WallTime began = began_at(origin->core->core.at.generation);
    const WallTime sent_before = starts_[*origin] == Start::replaced ? std::min(began, joined) : began;
    if (sent_before <= joined && sent_before + ttl < joined + kPatience) return;
  }
  Cursor& cursor = open(key.origin);
  if (key.at <= cursor.settled || (cursor.knows_history && cursor.history < key.at)) return;
  cursor.history = position_before(key.at);
  cursor.knows_history = true;
  deliveries_.touch(key.origin);
}

// The listed process runs now, so events of a later generation were a thief's. They must not block the owner's.
void EventCursors::note_running(const Member& origin) {
  const Generation present = origin.core->core.at.generation;
  const auto found = cursors_.find(origin.id());
  if (found == cursors_.end()) return;
  Cursor& cursor = found->second;
  if (std::max(cursor.settled, cursor.history).generation <= present) return;
  const EventPosition last = position_before({present, deliveries_.next(origin.id(), present)});
  cursor.settled = cursor.ordered = last.sequence == Sequence{} ? EventPosition{} : last;
  cursor.reported = cursor.history = {};
  cursor.knows_history = last.sequence != Sequence{};
  cursor.marks.clear();
  starts_.own(origin) = Start::unknown;
  deliveries_.touch(origin.id());
}

// Keeps the oldest and the newest mark of a generation. The oldest keeps its time, so that new ones do not restart
// the recovery.
void EventCursors::add_mark(const NodeId& origin, Cursor& cursor, Mark mark) {
  std::vector<Mark>& marks = cursor.marks;
  if (mark.last <= cursor.settled) return;
  // A process can change its generation while it runs, and its frames may show the next numbers before its claim.
  if (mark.is_start && mark.last.sequence != Sequence{}) {
    std::erase_if(marks, [&mark](const Mark& one) {
      return one.last.generation < mark.last.generation && one.last.sequence > mark.last.sequence;
    });
  }
  if (!marks.empty() && mark.last <= marks.back().last) return;
  const auto is_like = [&mark](const Mark& one) {
    return one.last.generation == mark.last.generation && !one.is_start;
  };
  if (std::ranges::count_if(marks, is_like) >= 2 || marks.size() == kMarksMax) marks.pop_back();
  marks.push_back(mark);
  with_marks_.insert(origin);
}

void EventCursors::on_restart(const Member& origin) {
  // This comes first, because a failed member that nobody has accused would seem to be back with its former process.
  if (starts_[origin] == Start::out_of_reach) starts_.own(origin) = Start::replaced;
  on_claim(origin);
  if (!origin.core->core.leaving) restarting_until_.own(origin) = s_.now + kRestartWait;
}

// A restarted member keeps the flag `failed` until it answers. That says nothing of its new process.
void EventCursors::on_member(const Member& origin) {
  const auto found = cursors_.find(origin.id());
  if (found != cursors_.end() && found->second.is_in_history()) deliveries_.touch(origin.id());  // see `save`
  if (origin.is_live() && s_.now < restarting_until_[origin]) return;
  const bool is_out_of_reach = origin.is_failed() || origin.state == MemberState::unreachable;
  if (is_out_of_reach && starts_[origin] < Start::out_of_reach) starts_.own(origin) = Start::out_of_reach;
}

void EventCursors::count_all_of(const Member& origin) {
  const auto found = cursors_.find(origin.id());
  const bool is_known = found != cursors_.end() ? found->second.knows_history : starts_[origin] == Start::counted;
  if (!is_known) starts_.own(origin) = Start::doubtful;
}

std::optional<EventPosition> EventCursors::last_known(const NodeId& origin) const {
  const auto found = cursors_.find(origin);
  if (found == cursors_.end()) return std::nullopt;
  const Cursor& cursor = found->second;
  return cursor.marks.empty() ? cursor.settled : std::max(cursor.settled, cursor.marks.back().last);
}

// --- moving on ---

bool EventCursors::reach(const NodeId& origin, const std::optional<Next>& next) {
  if (origin == s_.id()) return true;
  Cursor& cursor = open(origin);
  for (;;) {
    skip_recorded(origin, cursor);
    std::erase_if(cursor.marks, [&cursor](const Mark& mark) { return mark.last <= cursor.settled; });
    if (cursor.marks.empty()) with_marks_.erase(origin);
    std::optional<Mark> end;
    if (!cursor.marks.empty()) end = cursor.marks.front();
    if (next && (!end || next->first <= end->last)) end = Mark{position_before(next->first), next->arrived};
    if (!end || end->last <= cursor.settled) return true;
    if (!cross(origin, cursor, *end, next)) return false;
  }
}

// An earlier process may have delivered events beyond a hole. A thief's later generation does not count.
void EventCursors::skip_recorded(const NodeId& origin, Cursor& cursor) {
  const Member* const member = s_.table.find(origin);
  while (const auto range = deliveries_.first_beyond(origin, std::max(cursor.settled, Deliveries::kBeforeAll))) {
    const bool is_ahead =
        member != nullptr && member->core && range->last.generation > member->core->core.at.generation;
    // A mark may show that the former process has sent more.
    const auto is_before = [&](const Mark& mark) { return cursor.settled < mark.last && mark.last < range->first; };
    if (is_ahead || std::ranges::any_of(cursor.marks, is_before)) return;
    if (!cursor.continues_with(position_before(range->first), /*is_start=*/false, member)) return;
    cursor.settled = range->last;
  }
}

// Settles the positions up to the mark. False if they must still be waited for.
bool EventCursors::cross(const NodeId& origin, Cursor& cursor, const Mark& mark, const std::optional<Next>& next) {
  const Member* const member = s_.table.find(origin);
  const bool is_new_process = mark.last.generation > cursor.settled.generation;
  if (is_new_process && member != nullptr && s_.now < restarting_until_[*member]) return false;
  if (cursor.continues_with(mark.last, mark.is_start, member)) {
    // Only the new process's body shows whether it uses numbers again, and its events can come before that.
    const bool is_unproven =
        is_new_process && mark.last.sequence != Sequence{} && awaits_body(member, mark.last.generation);
    if (is_unproven) cursor.sought = mark.last;
    if (is_unproven && s_.now < std::max(mark.since, syncs_.returned_at()) + kBodyWait) return false;
  } else {
    const bool is_history = mark.last <= cursor.history;
    cursor.sought = mark.last;
    if (!is_given_up(origin, cursor, mark, next)) {
      if (next || (!is_history && missed_.concerns(origin))) wish_sync(origin, cursor, mark.since);
      // A sync that ends the time alone shows new gaps just before it fills them.
      const bool is_old = s_.now > mark.since + kPatience;
      if (!is_history && is_old && syncs_.is_alone() && cursor.reported < mark.last) {
        missed_.report(origin, Loss::unknown);
        note_reported(origin, mark.last);
      }
      return false;
    }
    if (!is_history) {
      const bool is_first =
          (cursor.settled.sequence == Sequence{} || cursor.settled <= cursor.history) && member != nullptr;
      const bool is_unsure =
          mark.last.sequence <= cursor.settled.sequence || (is_first && starts_[*member] == Start::doubtful);
      missed_.report(origin, is_unsure ? Loss::unknown : Loss::not_received);
      note_reported(origin, mark.last);
    }
  }
  cursor.settled = mark.last;
  deliveries_.touch(origin);
  return true;
}

void EventCursors::pass(const NodeId& origin, EventPosition last, bool is_ordered) {
  Cursor& cursor = open(origin);
  cursor.settled = std::max(cursor.settled, last);
  if (!cursor.knows_history) cursor.history = std::max(cursor.history, last);
  if (is_ordered) cursor.ordered = std::max(cursor.ordered, last);
  if (!deliveries_.has(origin, last)) deliveries_.touch(origin);
}

EventCursors::Lateness EventCursors::lateness_of(const NodeId& origin, EventPosition last) const {
  const auto found = cursors_.find(origin);
  if (found == cursors_.end() || origin == s_.id() || last > found->second.ordered) return Lateness::in_time;
  return last > found->second.reported ? Lateness::late : Lateness::late_and_reported;
}

void EventCursors::note_reported(const NodeId& origin, EventPosition last) {
  Cursor& cursor = open(origin);
  cursor.reported = std::max(cursor.reported, last);
  if (missed_.is_delayed(origin)) unreported_.insert(origin);
}

// --- recovery ---

void EventCursors::on_deferred(const EventKey& key, Deferral why) {
  const auto found = cursors_.find(key.origin);
  if (found == cursors_.end() || key.at <= found->second.settled || key.at > found->second.sought) return;
  // Anybody can forge an event from the future, so it only cancels what a sync has shown.
  found->second.doubted_at = s_.now;
  if (why == Deferral::over_limit) found->second.deferred_at = s_.now;
}

void EventCursors::on_synced(const NodeId& peer, Instant began) {
  if (const auto found = cursors_.find(peer); found != cursors_.end()) found->second.synced_at = began;
  std::erase_if(last_syncs_, [&peer](const Sync& sync) { return sync.peer == peer; });
  if (last_syncs_.size() == kSyncsToDeclare) last_syncs_.erase(last_syncs_.begin());
  last_syncs_.push_back({peer, began});
}

bool EventCursors::is_gone(const NodeId& origin) const {
  const Member* const member = s_.table.find(origin);
  return member == nullptr || !member->is_live();
}

std::size_t EventCursors::syncs_since(Instant since) const {
  const auto is_later = [since](const Sync& sync) { return sync.began > since; };
  return static_cast<std::size_t>(std::ranges::count_if(last_syncs_, is_later));
}

bool EventCursors::is_given_up(const NodeId& origin, const Cursor& cursor, const Mark& mark,
                               const std::optional<Next>& next) const {
  const bool is_history = mark.last <= cursor.history;
  if (is_history && s_.joined && !syncs_.is_catching_up()) {
    const bool precedes_join = next && joined_at_ && next->sent_at + SyncProgress::kInTransit < *joined_at_;
    if (mark.is_start || precedes_join) return true;
  }
  const Instant known = std::max(mark.since, cursor.doubted_at);
  if (cursor.synced_at > known) return true;
  const std::size_t peers = std::clamp<std::size_t>(s_.live, 2, kSyncsToDeclare + 1) - 1;
  if (is_gone(origin) && syncs_since(known) >= peers) return true;

  const Duration patience = is_history ? kHistoryPatience : kPatience;
  if (s_.now < std::max(mark.since, cursor.deferred_at) + patience) return false;
  // A node that is cut off waits for its return, for as long as the waiting event lives.
  const bool has_been_in_touch = !syncs_.is_cut_off() && s_.now >= syncs_.returned_at() + patience;
  return has_been_in_touch || (next && s_.now > next->until);
}

// The tree and the first request for the event come before the sync.
void EventCursors::wish_sync(const NodeId& origin, Cursor& cursor, Instant since) {
  const Instant known = std::max(since, cursor.doubted_at);
  const Duration grace = SyncProgress::wait_max(s_.config.gossip_interval) * 3 / 4;
  if (s_.now < std::max(known + grace, cursor.sync_at) || !s_.joined || syncs_.is_cut_off()) return;
  if (!cursor.syncs.allows(s_.now, kSyncsOfOrigin) || !sync_wishes_.allows(s_.now, kSyncs)) return;
  const Member* peer = s_.table.find(origin);
  if (peer != nullptr && s_.quotas.floods(s_.now, *peer)) return;
  cursor.sync_at = s_.now + 1s;
  if (is_gone(origin)) {
    peer = s_.sampler.draw_one(s_.table.all(), [&](const Member& member) {
      const auto has_synced = [&](const Sync& sync) { return sync.peer == member.id() && sync.began > known; };
      return &member != s_.self && member.is_live() && std::ranges::none_of(last_syncs_, has_synced);
    });
  }
  if (peer == nullptr) return;
  cursor.syncs.take(s_.now, kSyncsOfOrigin);
  sync_wishes_.take(s_.now, kSyncs);
  s_.effects.post(SyncWished{peer->id()});
}

void EventCursors::on_timer() {
  note_joined();
  std::erase_if(unreported_, [this](const NodeId& origin) {
    if (std::exchange(open(origin).owes_notice, false)) missed_.report(origin, Loss::unknown);
    if (missed_.is_delayed(origin)) return false;
    deliveries_.touch(origin);
    return true;
  });
  if (s_.now < prune_at_) return;
  prune_at_ = s_.now + kPruneEvery;
  std::erase_if(cursors_, [this](const auto& entry) {
    const NodeId& origin = entry.first;
    const bool is_used = s_.table.find(origin) != nullptr || store_.origin(origin) != nullptr;
    if (is_used || deliveries_.first_beyond(origin, {})) return false;
    with_marks_.erase(origin);
    return true;
  });
}

// --- across a restart ---

// Releases up to 0.7 stored no cursor. The holes in their records are mostly history.
void EventCursors::restore(const EventSnapshot::Delivered& record) {
  EventSnapshot::Delivered rest = record;
  const EventPosition history = take_history(rest.ranges);
  if (history != EventPosition{}) deliveries_.restore(rest);
  const auto is_cursor = [](const EventRange& range) { return range.first.generation == Generation{}; };
  const bool has_cursor = is_cursor(rest.ranges.front());
  const EventPosition last = rest.ranges.back().last;
  const auto beyond = std::ranges::find_if_not(rest.ranges, is_cursor);
  const EventPosition settled = has_cursor ? std::prev(beyond)->last : last;
  // The record also has origins of other pools.
  if (!has_cursor && s_.table.find(record.origin) == nullptr) return;
  if (settled.generation == Generation{} && history == EventPosition{}) return;
  Cursor& cursor = open(record.origin);
  if (settled.generation != Generation{}) cursor.settled = cursor.ordered = settled;
  if (has_cursor) cursor.reported = cursor.settled;
  // The inbox may have cut its untaken events from the record since the flag was set.
  if (has_cursor_flag(rest.ranges.front(), kHolePassed) && beyond != rest.ranges.end() &&
      starts_again(settled, *beyond)) {
    cursor.settled = cursor.ordered = beyond->last;
  }
  cursor.history = history;
  cursor.knows_history = true;
  cursor.owes_notice = has_cursor_flag(rest.ranges.front(), kNoticeOwed);
  if (cursor.owes_notice) unreported_.insert(record.origin);
  add_mark(record.origin, cursor, {history, s_.now});
  if (record.origin != s_.id() && last.generation != Generation{}) add_mark(record.origin, cursor, {last, s_.now});
}

// The stored cursor stops before the first event that is held and not delivered, such as an open statement.
EventPosition EventCursors::stored_end(const Cursor& cursor, const EventSnapshot::Delivered& record) const {
  EventPosition end = syncs_.is_catching_up() ? cursor.settled : std::max(cursor.settled, cursor.history);
  const EventStore::Origin* const origin = store_.origin(record.origin);
  if (origin == nullptr) return end;
  auto range = record.ranges.begin();
  for (auto held = origin->events.begin(); held != origin->events.end() && held->first <= end;) {
    while (range != record.ranges.end() && range->last < held->first) ++range;
    if (range != record.ranges.end() && range->first <= held->first) {
      held = origin->events.upper_bound(range->last);
      // A pack may have an open statement after its first event.
      const auto& [at, pack] = *std::prev(held);
      if (store_.range_of({record.origin, at}).last > range->last && !pack.has_ended(s_.now))
        return std::min(end, range->last);
    } else if (held->second.policy == EventPolicy::question || held->second.has_ended(s_.now)) {
      ++held;
    } else {
      return position_before(held->first);
    }
  }
  return end;
}

void EventCursors::save(EventSnapshot& out) const {
  for (EventSnapshot::Delivered& record : out.delivered) {
    const auto found = cursors_.find(record.origin);
    if (found == cursors_.end()) continue;
    const Cursor& cursor = found->second;
    // Live events of the history may still arrive: from recovery, or from the origin's disk when it returns.
    const Member* const origin = s_.table.find(record.origin);
    // An origin that this node has never heard may have crashed unnoticed.
    const bool is_in_doubt =
        origin != nullptr && (origin->state != MemberState::alive || origin->is_failed() || !origin->heard);
    const bool may_be_live = !joined_at_ || s_.wall_now() < *joined_at_ + kEventTtlMax;
    const bool is_known = cursor.knows_history || !syncs_.is_catching_up();
    const bool is_open = origin != nullptr && origin != s_.self && cursor.is_in_history() && may_be_live &&
                         (cursor.settled < cursor.history ? is_known : is_in_doubt);
    EventPosition end = stored_end(cursor, record);
    if (is_open) end = std::min(end, cursor.ordered);
    std::vector<EventRange>& ranges = record.ranges;
    const std::size_t ranges_max = ranges.size();
    // Nothing has told the application of the events that a former process may have sent last. Keep the newest such
    // hole.
    std::uint64_t flags = unreported_.contains(record.origin) ? kNoticeOwed : 0;
    const EventPosition excused = std::max(cursor.reported, cursor.history);
    for (auto range = std::prev(ranges.end()); range != ranges.begin() && record.origin != s_.id(); --range) {
      const EventPosition before = std::max(std::prev(range)->last, excused);
      if (range->first > end || !starts_again(before, *range)) continue;
      extend(ranges, range, std::exchange(end, before));
      flags |= kHolePassed;
      break;
    }
    ranges.front().first = std::min(ranges.front().first, Deliveries::kBeforeAll);
    extend(ranges, ranges.begin(), end);
    if (flags != 0 && ranges.front().last.generation != Generation{})
      ranges.front().first = {{}, Sequence{Deliveries::kBeforeAll.sequence.value + flags}};
    if (is_open) put_history(ranges, cursor.history, ranges_max);
  }
}

}  // namespace quorumor
