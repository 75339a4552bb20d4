#include "services/events/event_sequencer.h"

#include "services/events/forwarding.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace quorumor {

struct EventSequencer::Before {
  static auto key(const Event& e) noexcept { return std::tie(e.id, e.generation, e.sequence); }
  bool operator()(const Held& a, const Held& b) const noexcept { return key(a.event) < key(b.event); }
};

bool EventSequencer::add(Event event) {
  Duration wait = EventGaps::kGrace * s_.config.gossip_interval + kPatience;
  // A query's answer must arrive before its TTL ends.
  if (event.kind == Event::Kind::query) wait = std::min<Duration>(wait, event.ttl / 2);
  Held held{std::move(event), s_.now + wait};
  const auto next = std::upper_bound(held_.begin(), held_.end(), held, Before{});
  if (next != held_.begin() && !Before{}(*std::prev(next), held)) return false;
  // No event waits for longer than a later one of its origin, which would otherwise overtake it.
  const bool is_followed = next != held_.end() && next->event.id == held.event.id;
  if (is_followed) held.until = std::min(held.until, next->until);
  for (auto later = next; later != held_.begin(); --later) {
    Held& earlier = *std::prev(later);
    if (earlier.event.id != held.event.id || earlier.until <= held.until) break;
    earlier.until = held.until;
  }
  held_.insert(next, std::move(held));
  if (!std::exchange(has_news_, true)) s_.effects.post(EventsHeld{});
  return true;
}

EventsTaken* EventSequencer::taken_of(const Event& event) {
  Member* const origin = s_.table.find(event.id);
  const bool is_present = origin != nullptr && origin->core && origin->core->core.at.generation == event.generation;
  return is_present ? &origin->own_events() : nullptr;
}

void EventSequencer::tell(Event& event) {
  if (EventsTaken* const taken = taken_of(event)) {
    taken->told = std::max(taken->told, event.sequence.next().value_or(event.sequence));
  }
  const EventKey key{event.id, {event.generation, event.sequence}};
  if (event.needs_quorum) return quorum_.take(key);
  deliveries_.add(key.origin, key.at);
  if (gate_.forwarding != nullptr) gate_.forwarding->on_local_event(event, {&key, 1});
  if (event.kind == Event::Kind::query && !open_query(event, *s_.self)) return;
  gate_.deliver(std::move(event));
}

void EventSequencer::on_timer() {
  if (due_ && s_.now >= *due_) tell_ready();
}

void EventSequencer::tell_ready() {
  has_news_ = false;
  due_.reset();
  auto kept = held_.begin();
  for (auto at = held_.begin(); at != held_.end(); ++at) {
    const EventsTaken* const taken = taken_of(at->event);
    if (taken == nullptr || at->event.sequence <= taken->told || at->until <= s_.now) {
      tell(at->event);
      continue;
    }
    due_ = std::min(due_.value_or(at->until), at->until);
    if (kept != at) *kept = std::move(*at);
    ++kept;
  }
  held_.erase(kept, held_.end());
  const std::size_t most = kMost * (2 * budgets::backlog_scale(s_.quotas.crowd()) - 1);
  while (held_.size() > most) tell_one_out_of_turn();
}

void EventSequencer::tell_one_out_of_turn() {
  auto victim = held_.begin();
  std::ptrdiff_t most = 0;
  for (auto first = held_.begin(); first != held_.end();) {
    const auto last = std::find_if(first, held_.end(), [&](const Held& h) { return h.event.id != first->event.id; });
    if (last - first > most) {
      most = last - first;
      victim = first;
    }
    first = last;
  }
  tell(victim->event);
  held_.erase(victim);
}

}  // namespace quorumor
