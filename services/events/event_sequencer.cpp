#include "services/events/event_sequencer.h"

#include "services/events/events.h"
#include "services/events/forwarding.h"
#include "services/events/gateway_names.h"
#include "services/events/restarts.h"
#include "services/events/sync_progress.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace quorumor {
namespace {

EventKey key_of_notice(const Delivery& event) noexcept { return {event.id, {event.generation, event.sequence}}; }

// True if the set has an earlier event of the same origin.
bool has_earlier(const std::set<EventKey>& events, const EventKey& key) {
  const auto first = events.lower_bound({key.origin, {}});
  return first != events.end() && *first < key;
}

bool lacks_predecessor(const Deliveries& deliveries, const EventKey& key) {
  const auto& [generation, sequence] = key.at;
  return sequence > Sequence{1} && !deliveries.has(key.origin, {generation, Sequence{sequence.value - 1}});
}

// The first sync may bring any event. Its peer may lack some, so a missing predecessor can still come with the next.
// Syncs omit a member that has left, so after its return the same holds for the events of its earlier process.
bool may_sync_bring_earlier(const Needs<ReadsClock, ReadsTable, ReadsJoined, ReadsServices>& node,
                            const Deliveries& deliveries, const EventKey& key) {
  if (!node.joined) return node.services.get<SyncProgress>().is_under_way();
  if (!lacks_predecessor(deliveries, key)) return false;
  const Member* const origin = node.table.find(key.origin);
  const bool has_just_returned = origin != nullptr && origin->core &&
                                 origin->core->core.at.generation > key.at.generation &&
                                 node.now < origin->state_since + 2 * EventSequencer::kPatience;
  return has_just_returned || node.services.get<SyncProgress>().needs_more_peers();
}

// A node that catches up applies another pool's orders before the forwarded events that come with them, whatever their
// sequence. Otherwise it would deliver what that pool has since revoked, or what its former authority has admitted.
bool is_overdue_order(const Needs<ReadsClock, ReadsServices>& node, std::string_view name, WallTime sent_at) {
  if (name != kRevokedName) return false;
  const SyncProgress& syncs = node.services.get<SyncProgress>();
  return syncs.is_under_way() || syncs.needs_more_peers() || sent_at + EventSequencer::kPatience < node.wall_now();
}

// True if such orders lack their payload.
bool awaits_orders(const Needs<ReadsClock, ReadsServices>& node, const std::set<EventKey>& awaited) {
  const EventStore& store = node.services.get<Events>().store;
  return std::ranges::any_of(awaited, [&](const EventKey& key) {
    const EventStore::Held* const held = store.find(key);
    if (held == nullptr) return false;
    const EventHeader event = decode_event(held->rumor().content()).value();
    return is_overdue_order(node, event.name, event.at);
  });
}

// After a leak, the store also drops the events of listed members that the table lacks.
bool is_dropped_with_origin(const Needs<ReadsTable, ReadsServices>& node, const EventKey& key) {
  return node.table.find(key.origin) == nullptr && node.services.get<Events>().store.find(key) == nullptr;
}

}  // namespace

bool EventSequencer::add(Delivery event) {
  Duration wait = EventGaps::kGrace * s_.config.gossip_interval + kPatience;
  // A query's answer must arrive before its TTL ends.
  if (event.kind == Delivery::Kind::query) wait = std::min<Duration>(wait, event.ttl / 2);
  const EventKey key = key_of_notice(event);
  if (held_.contains(key)) return false;
  if (event.kind == Delivery::Kind::user_event && !event.needs_quorum &&
      is_overdue_order(s_, event.topic, event.sent_at)) {
    gate_.deliver(event);
    event.payload.clear();  // the event keeps its turn, and does nothing then
    event.large = nullptr;
  }
  // Queries need a bulletin at once. It applies again in its turn, because its reports may depend on orders.
  if (event.kind == Delivery::Kind::user_event && event.topic == kBulletinName &&
      s_.services.get<Restarts>().waits_until(key, event.sent_at, deliveries_)) {
    gate_.deliver(event);
  }
  awaited_.erase(key);
  const auto at = held_.emplace(key, Held{std::move(event), s_.now + wait, overtaken_.erase(key) > 0}).first;
  Instant& until = at->second.until;
  // No event waits for longer than a later one of its origin, which would otherwise overtake it.
  const auto next = std::next(at);
  if (next != held_.end() && next->first.origin == key.origin) until = std::min(until, next->second.until);
  for (auto earlier = std::make_reverse_iterator(at); earlier != held_.rend(); ++earlier) {
    if (earlier->first.origin != key.origin || earlier->second.until <= until) break;
    earlier->second.until = until;
  }
  note_news();
  return true;
}

void EventSequencer::await(const EventKey& key) {
  if (!overtaken_.contains(key)) awaited_.insert(key);
}

bool EventSequencer::give_up(const EventKey& key) {
  if (awaited_.erase(key) + overtaken_.erase(key) == 0) return false;
  note_news();
  return true;
}

void EventSequencer::note_news() {
  if (!std::exchange(has_news_, true)) s_.effects.post(EventsHeld{});
}

EventsTaken* EventSequencer::taken_of(const Delivery& event) {
  Member* const origin = s_.table.find(event.id);
  const bool is_present = origin != nullptr && origin->core && origin->core->core.at.generation == event.generation;
  return is_present ? &origin->own_events() : nullptr;
}

void EventSequencer::tell(Delivery& event) {
  if (EventsTaken* const taken = taken_of(event)) {
    taken->told = std::max(taken->told, event.sequence.next().value_or(event.sequence));
  }
  const EventKey key = key_of_notice(event);
  while (has_earlier(awaited_, key)) overtaken_.insert(awaited_.extract(awaited_.lower_bound({key.origin, {}})));
  if (is_dropped_with_origin(s_, key) || !gate_.access.judge_senders(event)) return;
  if (event.needs_quorum) return quorum_.take(key);
  // The credential that signed may have arrived, or come into force, during the wait.
  if (auto sender = s_.services.get<Events>().store.signatory_of(key)) set_sender(event, std::move(*sender));
  const bool needs_others = cosigned_.needs_others(event);
  if (!needs_others) deliveries_.add(key.origin, key.at);
  if (gate_.forwarding != nullptr) gate_.forwarding->on_local_event(event, {&key, 1});
  if (event.kind == Delivery::Kind::query && !open_query(event, *s_.self)) return;
  if (needs_others) return cosigned_.take(std::move(event));
  gate_.deliver(std::move(event));
}

void EventSequencer::on_timer() {
  if (due_ && s_.now >= *due_) tell_ready();
}

EventSequencer::HeldMap::iterator EventSequencer::end_of(const NodeId& origin) {
  constexpr std::uint64_t kLast = std::numeric_limits<std::uint64_t>::max();
  return held_.upper_bound({origin, {Generation{kLast}, Sequence{kLast}}});
}

bool EventSequencer::is_ready(const EventKey& key, const Held& held) {
  if (held.until <= s_.now) return true;
  if (key.origin != s_.id() && may_sync_bring_earlier(s_, deliveries_, key)) return false;
  if (has_earlier(awaited_, key) || (held.was_overtaken && has_earlier(overtaken_, key))) return false;
  if (held.event.topic == kCarrierName && awaits_orders(s_, awaited_)) return false;
  const EventsTaken* const taken = taken_of(held.event);
  if (taken != nullptr) return held.event.sequence <= taken->told;
  // This node has forgotten the origin, or the process has ended. A fresh event may still have overtaken another.
  return held.event.sent_at + kPatience < s_.wall_now() || !lacks_predecessor(deliveries_, key);
}

void EventSequencer::tell_ready() {
  has_news_ = false;
  due_.reset();
  for (auto at = held_.begin(); at != held_.end();) {
    const Instant until = at->second.until;
    const auto restart_until =
        s_.services.get<Restarts>().waits_until(at->first, at->second.event.sent_at, deliveries_);
    if (is_ready(at->first, at->second) && (!restart_until || until <= s_.now)) {
      tell(at->second.event);
      at = held_.erase(at);
    } else {
      keep_earlier(due_, until);
      keep_earlier(due_, restart_until);
      at = end_of(at->first.origin);
    }
  }
  const std::size_t scale = budgets::backlog_scale(s_.quotas.crowd());
  const std::size_t backlog = awaited_.empty() && overtaken_.empty() ? 0 : EventStore::kOfOrigin * scale;
  while (held_.size() > kMost * (2 * scale - 1) + backlog) tell_one_out_of_turn();
}

void EventSequencer::tell_one_out_of_turn() {
  auto victim = held_.begin();
  std::ptrdiff_t most = 0;
  for (auto first = held_.begin(); first != held_.end();) {
    const auto last = end_of(first->first.origin);
    if (const std::ptrdiff_t count = std::distance(first, last); count > most) {
      most = count;
      victim = first;
    }
    first = last;
  }
  tell(victim->second.event);
  held_.erase(victim);
}

}  // namespace quorumor
