#include "services/events/event_sequencer.h"

#include "services/events/forwarding.h"
#include "services/events/gateway_names.h"
#include "services/events/restarts.h"
#include "services/events/selection.h"
#include "services/events/sync_progress.h"

#include <algorithm>
#include <limits>
#include <utility>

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

// --- events come and go ---

bool EventSequencer::add(const Delivery& event) {
  const EventKey key = key_of_delivery(event);
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr) return false;
  incomplete_orders_.erase(key);
  if (is_gateway_news(event)) {
    add_placeholder(key);
    deliveries_.add(key.origin, key.at);
    gate_.deliver(event);
    return true;
  }
  if (const Waiting& known = waiting_[key]; known.deadline && !known.is_placeholder) return false;
  Waiting waiting{.is_carrier = event.topic == kCarrierName, .large = event.large};
  if (!event.payload.empty() && event.payload != held->payload) {
    waiting.small = make_payload(Bytes(event.payload));
  }
  Duration wait = wait_max(s_.config.gossip_interval);
  // A query's answer must arrive before its TTL ends.
  if (event.kind == Delivery::Kind::query) wait = std::min<Duration>(wait, event.ttl / 2);
  begin_wait(key, std::move(waiting), wait);
  return true;
}

void EventSequencer::await(const Delivery& event) {
  const EventKey key = key_of_delivery(event);
  incomplete_orders_.erase(key);
  if (!is_gateway_news(event)) {
    if (!skipped_.contains(key)) waiting_.try_emplace(key);
    return;
  }
  add_placeholder(key);
  if (event.topic == kRevokedName) incomplete_orders_.insert(key);
}

void EventSequencer::add_placeholder(const EventKey& key) {
  incomplete_orders_.erase(key);
  const EventStore::Held* const held = store_.find(key);
  if (held == nullptr || held->turn != EventStore::Turn::none) return plan_advance();
  begin_wait(key, {.is_placeholder = true}, wait_max(s_.config.gossip_interval));
}

void EventSequencer::begin_wait(const EventKey& key, Waiting waiting, Duration wait) {
  Waiting& entry = waiting_[key];
  if (entry.deadline) deadlines_.erase({*entry.deadline, key});
  entry = std::move(waiting);
  entry.was_skipped = skipped_.erase(key) > 0;
  entry.deadline = s_.now + wait;
  deadlines_.emplace(s_.now + wait, key);
  store_.set_turn(key, EventStore::Turn::waiting);
  plan_advance();
}

// Requires: the event is in the queue.
EventSequencer::Waiting EventSequencer::remove(const EventKey& key) {
  Waiting out = std::move(waiting_.extract(key).mapped());
  if (out.deadline) deadlines_.erase({*out.deadline, key});
  return out;
}

bool EventSequencer::give_up(const EventKey& key) {
  const auto found = waiting_.find(key);
  const bool is_incomplete = found != waiting_.end() && !found->second.deadline;
  if (is_incomplete) waiting_.erase(found);
  const bool was_skipped = skipped_.erase(key) > 0;
  if (incomplete_orders_.erase(key) == 0 && !is_incomplete && !was_skipped) return false;
  plan_advance();
  return true;
}

// An incomplete event stays until `give_up`, so that its loss is reported. A liar may use its position again before
// that, so each arrival first removes its key from `incomplete_orders_`.
void EventSequencer::on_drop(const EventKey& key) {
  const auto found = waiting_.find(key);
  if (found == waiting_.end() || !found->second.deadline) return;
  remove(key);
  plan_advance();
}

void EventSequencer::plan_advance() {
  if (!std::exchange(is_advance_planned_, true)) s_.effects.post(EventsHeld{});
}

// --- the rule ---

// nullptr unless the event is of the origin's present process.
EventsTaken* EventSequencer::progress_of(const EventKey& key) {
  Member* const origin = s_.table.find(key.origin);
  const bool is_present = origin != nullptr && origin->core && origin->core->core.at.generation == key.at.generation;
  return is_present ? &origin->own_events() : nullptr;
}

// A node that has missed nothing gets fresh events from the tree, so a routine sync does not delay them.
bool EventSequencer::expects_orders(WallTime sent_at) const {
  const SyncProgress& syncs = s_.services.get<SyncProgress>();
  const bool is_behind = syncs.is_catching_up() || sent_at + kPatience < s_.wall_now();
  return !incomplete_orders_.empty() || (is_behind && syncs.is_under_way());
}

bool EventSequencer::follows_skipped(const EventKey& key) const {
  const auto first = skipped_.lower_bound({key.origin, {}});
  return first != skipped_.end() && *first < key;
}

// When the first event of an origin's queue has its turn, unless something arrives. Instant::max(): at its deadline.
Instant EventSequencer::turn_at(const EventKey& key, const Waiting& waiting) {
  if (!waiting.deadline) return Instant::max();
  if (key.origin == s_.id()) return s_.now;
  if (waiting.was_skipped && follows_skipped(key)) return Instant::max();
  if (waiting.is_carrier && expects_orders(store_.find(key)->at)) return Instant::max();

  const Restarts& restarts = s_.services.get<Restarts>();
  if (const auto predecessor = restarts.predecessor_of(key)) {
    // A stored predecessor is passed, because it is not in the queue.
    if (deliveries_.has(key.origin, *predecessor) || store_.find({key.origin, *predecessor}) != nullptr) return s_.now;
  }
  const EventsTaken* const progress = progress_of(key);
  const Sequence history_end = progress != nullptr ? progress->told : Sequence{1};
  if (key.at.sequence > history_end) return Instant::max();
  return std::max(s_.services.get<SyncProgress>().catches_up_until(), restarts.history_known_at(key));
}

// A delivery can add and drop events, so these loops keep keys instead of iterators.
void EventSequencer::advance() {
  is_advance_planned_ = false;
  due_.reset();
  for (auto first = waiting_.begin(); first != waiting_.end();) {
    const EventKey key = first->first;
    const Instant turn = turn_at(key, first->second);
    if (turn <= s_.now) {
      pass(key);
    } else if (turn != Instant::max()) {
      keep_earlier(due_, turn);
    }
    first = waiting_.upper_bound(turn <= s_.now ? key : last_key_of(key.origin));
  }
  if (!deadlines_.empty()) keep_earlier(due_, deadlines_.begin()->first);
}

// Only the timer skips events. After a stall, the input that is being read may still complete them.
void EventSequencer::on_timer() {
  if (!due_ || s_.now < *due_) return;
  while (!deadlines_.empty() && deadlines_.begin()->first <= s_.now) pass_through(EventKey(deadlines_.begin()->second));
  advance();
}

// The deadline of `last` has come.
void EventSequencer::pass_through(const EventKey& last) {
  for (auto at = waiting_.lower_bound({last.origin, {}}); at != waiting_.end() && at->first <= last;) {
    const EventKey key = at->first;
    if (at->second.deadline) {
      pass(key);
    } else {
      skipped_.insert(key);
      waiting_.erase(at);
    }
    at = waiting_.upper_bound(key);
  }
}

void EventSequencer::pass(const EventKey& key) {
  const Waiting waiting = remove(key);
  if (EventsTaken* const progress = progress_of(key)) {
    progress->told = std::max(progress->told, key.at.sequence.next().value_or(key.at.sequence));
  }
  if (!waiting.is_placeholder) deliver(key, waiting);
  store_.set_turn(key, EventStore::Turn::passed);
}

void EventSequencer::deliver(const EventKey& key, const Waiting& waiting) {
  Delivery event = store_.delivery_of(key);
  if (!gate_.access.judge_senders(event)) return;
  if (event.needs_quorum) return quorum_.take(key);
  event.large = waiting.large;
  if (!event.large) event.manifest = {};
  if (waiting.small) event.payload = to_vector(bytes_of(waiting.small));

  const bool needs_others = cosigned_.needs_others(event);
  if (!needs_others) deliveries_.add(key.origin, key.at);
  if (gate_.forwarding != nullptr) gate_.forwarding->on_local_event(event, {&key, 1});
  if (event.kind == Delivery::Kind::query && !open_query(event, *s_.self)) return;
  if (needs_others) return cosigned_.take(std::move(event));
  gate_.deliver(std::move(event));
}

}  // namespace quorumor
