#include "services/events/event_sequencer.h"

#include "services/events/forwarding.h"
#include "services/events/gateway_names.h"
#include "services/events/selection.h"
#include "services/events/unpacking.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

namespace quorumor {
namespace {

EventKey key_of_delivery(const Delivery& event) noexcept { return {event.id, {event.generation, event.sequence}}; }

EventKey last_key_of(const NodeId& origin) noexcept {
  constexpr std::uint64_t kLast = std::numeric_limits<std::uint64_t>::max();
  return {origin, {Generation{kLast}, Sequence{kLast}}};
}

// A gateway's bulletins and orders carry their own versions, so they take effect as soon as they are complete.
bool is_gateway_news(const Delivery& event) noexcept {
  if (event.kind != Delivery::Kind::user_event || event.needs_quorum) return false;
  return event.topic == kBulletinName || event.topic == kRevokedName;
}

}  // namespace

EventSequencer::EventSequencer(const Needs& needs, const Parts& parts, Gather gather)
    : s_(needs),
      store_(parts.store),
      deliveries_(parts.deliveries),
      syncs_(parts.syncs),
      cursors_(parts.cursors),
      missed_(parts.missed),
      large_(parts.large),
      quorum_(parts.quorum),
      cosigned_(parts.cosigned),
      gate_(parts.gate),
      gather_(std::move(gather)) {}

// --- events come and go ---

// The event's entry in the queue, created if necessary. nullptr if the store does not hold the event.
EventSequencer::Waiting* EventSequencer::enter(const EventKey& key) {
  incomplete_orders_.erase(key);
  plan_advance();
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr) return nullptr;
  const auto [entry, is_new] = waiting_.try_emplace(key);
  Waiting& waiting = entry->second;
  if (!is_new) return &waiting;
  waiting.last = store_.range_of(key).last;
  waiting.arrived = s_.now;
  waiting.until = held->until;
  waiting.sent_at = held->at;
  if (key.origin != s_.id() && syncs_.is_catching_up() && missed_.concerns(key.origin)) {
    waiting.holds_others_until = s_.now + kBacklogWait;
  }
  return &waiting;
}

// The same, and nullptr if a later event has been delivered.
EventSequencer::Waiting* EventSequencer::enter(const Delivery& event) {
  const EventKey key = key_of_delivery(event);
  const bool is_query = event.kind == Delivery::Kind::query;
  const bool is_ordered = !is_query && !event.needs_quorum && !cosigned_.needs_others(event);
  const EventRange range = store_.range_of(key);
  const auto lateness = cursors_.lateness_of(key.origin, range.last);
  if (is_ordered && lateness != EventCursors::Lateness::in_time) {
    if (lateness == EventCursors::Lateness::late && missed_.concerns(event)) {
      missed_.report(key.origin, Loss::overtaken);
      cursors_.note_reported(key.origin, {});
    }
    deliveries_.add(key.origin, range);
    return nullptr;
  }
  Waiting* const waiting = enter(key);
  if (waiting == nullptr) return nullptr;
  waiting->is_ordered = is_ordered;
  waiting->is_query = is_query;
  waiting->is_carrier = event.topic == kCarrierName;
  waiting->has_payload =
      !event.needs_quorum && (event.manifest.size > 0 || event.large != nullptr || !event.zone.empty());
  return waiting;
}

bool EventSequencer::add(const Delivery& event) {
  const EventKey key = key_of_delivery(event);
  if (is_gateway_news(event)) {
    if (store_.find(key) == nullptr) return false;
    add_placeholder(key);
    deliveries_.add(key.origin, key.at);
    gate_.deliver(event);
    return true;
  }
  Waiting* const waiting = enter(event);
  if (waiting == nullptr || waiting->state == State::complete) return false;
  set_state(key, *waiting, State::complete);
  if (!waiting->is_ordered) {
    const Duration wait = SyncProgress::wait_max(s_.config.gossip_interval);
    // A query's answer must arrive before its TTL ends. A statement would end while it waited for the whole backlog.
    waiting->deadline = s_.now + (waiting->is_query ? std::min<Duration>(wait, event.ttl / 2) : wait);
    deadlines_.emplace(*waiting->deadline, key);
  }
  return !std::exchange(waiting->was_complete, true);
}

void EventSequencer::await(const Delivery& event) {
  const EventKey key = key_of_delivery(event);
  if (is_gateway_news(event)) {
    add_placeholder(key);
    if (event.topic == kRevokedName) incomplete_orders_.insert(key);
  } else if (Waiting* const waiting = enter(event)) {
    waiting->is_wanted = missed_.concerns(event);
  }
}

void EventSequencer::add_placeholder(const EventKey& key) {
  incomplete_orders_.erase(key);
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr || held->turn != EventStore::Turn::none) return plan_advance();
  set_state(key, *enter(key), State::placeholder);
}

// The store keeps an event beyond its TTL if it only waits for its turn.
void EventSequencer::set_state(const EventKey& key, Waiting& waiting, State state) {
  if (const auto deadline = std::exchange(waiting.deadline, std::nullopt)) deadlines_.erase({*deadline, key});
  waiting.state = state;
  store_.set_turn(key, state == State::incomplete ? EventStore::Turn::none : EventStore::Turn::waiting);
}

void EventSequencer::remove(Queue::iterator at) {
  if (const auto deadline = at->second.deadline) deadlines_.erase({*deadline, at->first});
  waiting_.erase(at);
}

bool EventSequencer::lose(const EventKey& key) {
  const auto found = waiting_.find(key);
  if (found == waiting_.end() || found->second.state != State::incomplete) return give_up(key);
  miss(found);
  plan_advance();
  return true;
}

// The record lets the cursor pass the event's positions without a gap.
void EventSequencer::miss(Queue::iterator at) {
  const NodeId origin = at->first.origin;
  if (at->second.is_wanted) {
    missed_.report(origin, Loss::no_payload);
    cursors_.note_reported(origin, {});
  }
  deliveries_.add(origin, EventRange{at->first.at, at->second.last});
  remove(at);
}

bool EventSequencer::give_up(const EventKey& key) {
  const auto found = waiting_.find(key);
  const bool is_incomplete = found != waiting_.end() && found->second.state == State::incomplete;
  if (is_incomplete) remove(found);
  if (incomplete_orders_.erase(key) == 0 && !is_incomplete) return false;
  plan_advance();
  return true;
}

// An incomplete event stays until `lose`, so that its loss is reported. A liar may use its position again before that,
// so each arrival first removes its key from `incomplete_orders_`.
void EventSequencer::on_drop(const EventKey& key) {
  // The stored cursor may have waited for this event.
  if (!deliveries_.has(key.origin, store_.range_of(key))) deliveries_.touch(key.origin);
  const auto found = waiting_.find(key);
  if (found == waiting_.end() || found->second.state == State::incomplete) return;
  cursors_.note_dropped(key.origin, found->second.last);
  remove(found);
  plan_advance();
}

void EventSequencer::plan_advance() {
  if (!std::exchange(is_advance_planned_, true)) s_.effects.post(EventsHeld{});
}

std::size_t EventSequencer::size() const noexcept {
  const auto is_complete = [](const auto& entry) { return entry.second.state != State::incomplete; };
  return static_cast<std::size_t>(std::ranges::count_if(waiting_, is_complete));
}

// --- the rules ---

EventSequencer::Queue::iterator EventSequencer::first_of(const NodeId& origin) {
  const auto first = waiting_.lower_bound({origin, {}});
  return first != waiting_.end() && first->first.origin == origin ? first : waiting_.end();
}

// A node that has missed nothing gets fresh events from the tree, so a routine sync does not delay them.
bool EventSequencer::awaits_syncs(const Waiting& waiting) const {
  if (waiting.is_query || s_.now >= waiting.arrived + SyncProgress::wait_max(s_.config.gossip_interval)) return false;
  if (waiting.sent_at + SyncProgress::kInTransit < s_.wall_now() &&
      (syncs_.is_catching_up() || syncs_.is_under_way())) {
    return true;
  }
  const bool expects_orders = !incomplete_orders_.empty() || (syncs_.is_catching_up() && syncs_.is_under_way());
  return syncs_.awaits_first_sync() || (waiting.is_carrier && expects_orders);
}

// Requires: the event is its origin's first in the queue.
EventSequencer::Turn EventSequencer::turn_of(const EventKey& key, const Waiting& waiting) {
  if (!cursors_.reach(key.origin, EventCursors::Next{key.at, waiting.arrived, waiting.until, waiting.sent_at})) {
    return Turn::later;
  }
  if (waiting.state == State::incomplete) {
    const Instant moved = std::max({waiting.arrived, large_.progressed_at(key.origin), syncs_.returned_at()});
    return s_.now < moved + kStalled || syncs_.is_cut_off() ? Turn::later : Turn::stalled;
  }
  const bool waits = waiting.state == State::complete && key.origin != s_.id() && awaits_syncs(waiting);
  return waits ? Turn::later : Turn::now;
}

// True if a complete, ordered event of the same origin waits behind this one.
bool EventSequencer::is_in_the_way(const EventKey& key) const {
  return std::any_of(waiting_.upper_bound(key), waiting_.upper_bound(last_key_of(key.origin)), [](const auto& entry) {
    return entry.second.state == State::complete && entry.second.is_ordered;
  });
}

// A delivery can add and drop events, so the loop looks each origin up again.
void EventSequencer::advance() {
  is_advance_planned_ = false;
  std::set<std::pair<WallTime, NodeId>> origins;  // by the sending time of their first events
  for (auto at = waiting_.begin(); at != waiting_.end(); at = waiting_.upper_bound(last_key_of(at->first.origin))) {
    origins.emplace(at->second.sent_at, at->first.origin);
  }
  bool is_backlog_waiting = false;
  while (!origins.empty()) {
    const NodeId origin = origins.extract(origins.begin()).value().second;
    const auto first = first_of(origin);
    if (first == waiting_.end()) continue;
    const Waiting& waiting = first->second;
    const Turn turn = turn_of(first->first, waiting);
    const Duration earlier = waiting.state == State::incomplete ? kBacklogWait - kStalled : Duration::zero();
    if (turn == Turn::later) is_backlog_waiting = is_backlog_waiting || s_.now + earlier < waiting.holds_others_until;
    const bool yields = is_backlog_waiting && waiting.state == State::complete && !waiting.is_query;
    if (turn == Turn::now && !yields) {
      pass(EventKey(first->first));
    } else if (turn == Turn::stalled && is_in_the_way(first->first)) {
      on_stalled(first->first);
      miss(first);
    } else {
      continue;
    }
    if (const auto next = first_of(origin); next != waiting_.end()) origins.emplace(next->second.sent_at, origin);
  }
  const std::vector<NodeId> with_marks(cursors_.with_marks().begin(), cursors_.with_marks().end());
  for (const NodeId& origin : with_marks) {
    if (first_of(origin) == waiting_.end()) cursors_.reach(origin, std::nullopt);
  }
  recheck_at_ = s_.now + kRecheckEvery;
}

std::optional<Instant> EventSequencer::next_deadline() const {
  if (waiting_.empty() && cursors_.with_marks().empty()) return std::nullopt;
  return deadlines_.empty() ? recheck_at_ : std::min(recheck_at_, deadlines_.begin()->first);
}

void EventSequencer::on_timer() {
  const auto due = next_deadline();
  if (!due || s_.now < *due) return;
  keep_payloads();
  advance();
  while (!deadlines_.empty() && deadlines_.begin()->first <= s_.now) {
    const EventKey key = deadlines_.begin()->second;
    set_state(key, waiting_.at(key), State::placeholder);
    deliver(key);
  }
}

// A payload's lease ends with its event's TTL, but the event may have to wait for longer.
void EventSequencer::keep_payloads() {
  if (s_.now < keep_payloads_at_) return;
  keep_payloads_at_ = s_.now + LargeEvents::kKeptWhileWaiting / 4;
  for (const auto& [key, waiting] : waiting_) {
    const bool ends_soon = waiting.until < s_.now + LargeEvents::kKeptWhileWaiting;
    if (waiting.state != State::complete || !waiting.has_payload || !ends_soon || store_.find(key) == nullptr) continue;
    Delivery event = store_.delivery_of(key);
    gather_(event);
  }
}

void EventSequencer::pass(const EventKey& key) {
  const Waiting waiting = waiting_.at(key);
  if (waiting.state == State::complete && !deliver(key)) return;
  if (const auto found = waiting_.find(key); found != waiting_.end()) remove(found);
  cursors_.pass(key.origin, waiting.last, waiting.is_ordered);
  store_.set_turn(key, EventStore::Turn::passed);
}

// False if the payload was evicted during the wait. The event is then incomplete again.
bool EventSequencer::deliver(const EventKey& key) {
  Delivery event = store_.delivery_of(key);
  if (!gate_.access.judge_senders(event)) return true;
  if (event.needs_quorum) {
    quorum_.take(key);
    return true;
  }
  if (!gather_(event)) {
    Waiting& waiting = waiting_.at(key);
    waiting.is_wanted = missed_.concerns(event);
    waiting.arrived = s_.now;
    set_state(key, waiting, State::incomplete);
    return false;
  }
  if (!event.large) event.manifest = {};
  hand_on(key, std::move(event));
  return true;
}

void EventSequencer::hand_on(const EventKey& key, Delivery event) {
  const EventRange range = store_.range_of(key);
  const bool is_pack = range.first != range.last;
  const bool needs_others = cosigned_.needs_others(event);
  if (!needs_others && !is_pack) deliveries_.add(key.origin, range);
  if (gate_.forwarding != nullptr) gate_.forwarding->on_local_event(event, {&key, 1});
  if (is_pack) return take_pack(event, range, deliveries_, cosigned_, gate_);
  if (event.kind == Delivery::Kind::query && !open_query(event, *s_.self)) return;
  if (needs_others) return cosigned_.take(std::move(event));
  gate_.deliver(std::move(event));
}

}  // namespace quorumor
