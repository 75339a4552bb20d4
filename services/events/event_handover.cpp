#include "services/events/event_handover.h"

#include <algorithm>
#include <string>

namespace quorumor {

// A summary covers the events that were sent kSkew before its slot began, by the peer's clock.
void EventHandover::on_ack(std::uint8_t summary) {
  const bool matches = summary != 0 && store_.matches(summary);
  confirmed_before_ = matches ? s_.wall_now() - 2 * EventStore::kSkew - EventStore::kSlot : WallTime{};
}

void EventHandover::on_stream_ended(const StreamEnded& ended) {
  if (again_at_ && ended.succeeded && !ended.inbound && ended.purpose != StreamPurpose::probe) is_over_ = true;
}

// Without another live member, the events wait in the snapshot for the next start.
std::size_t EventHandover::unconfirmed() const noexcept {
  const EventStore::Origin* const own = s_.leaving && !is_over_ && s_.live > 1 ? store_.origin(s_.id()) : nullptr;
  if (own == nullptr) return 0;
  return static_cast<std::size_t>(std::ranges::count_if(own->events, [this](const auto& entry) {
    const EventStore::Held& event = entry.second;
    return event.policy != EventPolicy::question && event.at >= confirmed_before_ && event.ends > s_.wall_now();
  }));
}

bool EventHandover::delays_leave() const noexcept { return unconfirmed() > 0 && !s_.self->core->core.leaving; }

void EventHandover::on_timer() {
  if (!delays_leave() || (again_at_ && s_.now < *again_at_)) return;
  again_at_ = s_.now + kAgain;
  const auto fits = [this](const Member& m) { return &m != s_.self && m.is_live() && !m.is_failed(); };
  if (const Member* const peer = s_.sampler.draw_one(s_.table.all(), fits)) s_.effects.post(SyncWished{peer->id()});
}

std::optional<Instant> EventHandover::next_deadline() const {
  return delays_leave() ? std::optional(again_at_.value_or(s_.now)) : std::nullopt;
}

void EventHandover::on_call_end() {
  if (!s_.leaving || !s_.self->core->core.leaving) return;
  const std::size_t count = unconfirmed();
  is_over_ = true;
  if (count == 0) return;
  counters_["events_not_handed_over"] += count;
  s_.event(Event::Kind::undeliverable, *s_.self,
           "this node leaves with " + std::to_string(count) +
               " events that no other member has confirmed; raise leave_linger, or start it again within their TTL");
}

}  // namespace quorumor
