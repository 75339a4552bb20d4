#include "services/events/event_handover.h"

#include <algorithm>
#include <string>

namespace quorumor {

// A summary covers the events that were sent kSkew before its slot began, by the peer's clock.
void EventHandover::on_ack(std::uint8_t summary) {
  const bool matches = summary != 0 && store_.matches(summary);
  confirmed_before_ = matches ? s_.wall_now() - 2 * EventStore::kSkew - EventStore::kSlot : WallTime{};
}

bool EventHandover::stays(const NodeId& id) const noexcept {
  const Member* const member = s_.table.find(id);
  return member != nullptr && member != s_.self && member->is_live() && !member->is_failed();
}

void EventHandover::on_added(const EventHeader& event) {
  confirmed_before_ = std::min(confirmed_before_, event.at);
  if (s_.leaving) heard_.insert(event.origin);
  if (!s_.leaving || !stays(event.origin)) begin_again();
}

void EventHandover::begin_again() {
  has_synced_ = false;
  changed_at_ = s_.now;
}

// A peer that has left takes no events, and says so in the sync.
void EventHandover::on_stream_ended(const StreamEnded& ended) {
  if (ended.purpose == StreamPurpose::probe) return;
  if (ended.inbound) {
    if (heard_.erase(ended.peer) == 0) return;
    inherited_.insert(ended.peer);
    return begin_again();
  }
  const bool is_complete = s_.leaving && ended.succeeded && ended.began >= changed_at_;
  if (is_complete && stays(ended.peer) && !inherited_.contains(ended.peer)) has_synced_ = true;
}

// Without another live member, the node's own events wait in the snapshot for the next start.
std::size_t EventHandover::unconfirmed() const noexcept {
  if (has_synced_ || s_.live < 2) return 0;
  const auto is_unconfirmed = [this](const auto& entry) {
    const EventStore::Held& event = entry.second;
    return event.policy != EventPolicy::question && event.at >= confirmed_before_ && event.ends > s_.wall_now();
  };
  std::size_t count = 0;
  for (const auto& [id, origin] : store_.all()) {
    if (!stays(id) || inherited_.contains(id))
      count += static_cast<std::size_t>(std::ranges::count_if(origin.events, is_unconfirmed));
  }
  return count;
}

void EventHandover::hand_over(Heirs heirs) {
  if (!heirs.empty()) s_.effects.post(SyncWished{heirs.back()->id()});
}

void EventHandover::report() {
  const std::size_t count = unconfirmed();
  if (count == 0) return;
  counters_["events_not_handed_over"] += count;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "this node leaves with " + std::to_string(count) +
               " events that no other member has confirmed; raise leave_linger, or start it again within their TTL");
}

}  // namespace quorumor
