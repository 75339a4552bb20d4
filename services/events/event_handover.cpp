#include "services/events/event_handover.h"

#include <algorithm>
#include <string>

namespace quorumor {

// A summary covers the events that were sent kSkew before its slot began, by the peer's clock.
void EventHandover::on_ack(std::uint8_t summary) {
  const bool matches = summary != 0 && store_.matches(summary);
  spread_before_ = matches ? s_.wall_now() - 2 * EventStore::kSkew - EventStore::kSlot : WallTime{};
}

bool EventHandover::is_other_staying(const NodeId& id) const noexcept {
  return id != s_.id() && is_staying(s_.table.find(id));
}

void EventHandover::on_added(const EventHeader& event) {
  spread_before_ = std::min(spread_before_, event.at);
  if (s_.leaving) origins_heard_.insert(event.origin);
  if (!s_.leaving || !is_other_staying(event.origin)) confirmations_.on_change();
}

// Only a sync that this node began can confirm. A peer that has brought its own events by a sync may be leaving too, so
// its confirmation does not count.
void EventHandover::on_stream_ended(const StreamEnded& ended) {
  if (ended.purpose == StreamPurpose::probe) return;
  if (ended.inbound) {
    if (origins_heard_.erase(ended.peer) == 0) return;
    origins_inherited_.insert(ended.peer);
    return confirmations_.on_change();
  }
  if (ended.succeeded && !origins_inherited_.contains(ended.peer)) confirmations_.on_confirmed(ended.peer, ended.began);
}

// Without another live member, the node's own events wait in the snapshot for the next start.
std::size_t EventHandover::unconfirmed_since(WallTime sent) const noexcept {
  if (confirmations_.count(s_.table) > 0 || s_.live < 2) return 0;
  const auto is_unconfirmed = [this, sent](const auto& entry) {
    const EventStore::Held& event = entry.second;
    return event.policy != EventPolicy::question && event.at >= sent && event.ends > s_.wall_now();
  };
  std::size_t count = 0;
  for (const auto& [id, origin] : store_.all()) {
    if (!is_other_staying(id) || origins_inherited_.contains(id))
      count += static_cast<std::size_t>(std::ranges::count_if(origin.events, is_unconfirmed));
  }
  return count;
}

void EventHandover::hand_over(Heirs heirs) {
  if (heirs.empty()) return;
  confirmations_.on_asked(*heirs.back(), s_.now);
  s_.effects.post(SyncWished{heirs.back()->id()});
}

// When all members stop together, none confirms again what it already holds. That is no loss to report.
void EventHandover::report() {
  const std::size_t count = unconfirmed_since(spread_before_);
  if (count == 0) return;
  counters_["events_not_handed_over"] += count;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "this node leaves with " + std::to_string(count) +
               " events that no other member has confirmed; raise leave_linger, or start it again within their TTL");
}

}  // namespace quorumor
