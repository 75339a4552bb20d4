#include "services/events/event_gate.h"

#include "services/events/forwarding.h"

namespace quorumor {

void EventGate::deliver(Event event) {
  if (!event.zone.empty() && event.zone != s_.self->credential->credential.zone) return;
  if (!is_own_name(event.topic)) {
    if (rules.admits(event)) return s_.out.push(std::move(event));
    ++refused_;
  }
  if (event.kind == Event::Kind::query) return answer_itself(event);
  if (forwarding != nullptr && !event.needs_quorum) forwarding->on_reserved_event(event);
  if (event.topic != kClonedName) return;
  Event cloned;
  cloned.kind = Event::Kind::member_cloned;
  cloned.id = event.id;
  cloned.name = std::move(event.name);
  cloned.generation = event.generation;
  cloned.incarnation = event.incarnation;
  s_.out.push(std::move(cloned));
}

}  // namespace quorumor
