#include "services/events/event_gate.h"

#include "services/events/forwarding.h"

namespace quorumor {

bool EventGate::deliver(Delivery event, DeliveryRecord record) {
  if (!event.zone.empty() && event.zone != s_.self->credential->credential.zone) return false;
  // This removes the senders whose signatures are void, and is false if too few remain.
  if (!access.judge_senders(event)) return false;
  if (is_own_name(event.topic) || !rules.admits(event)) {
    handle_internally(std::move(event));
    return false;
  }
  if (!access.admits(event)) {
    if (event.kind == Delivery::Kind::query) answer_refused(event);
    return false;
  }
  const bool is_admitted = access.admits_to_handlers(allow_kind_of(event), event);
  if (event.kind == Delivery::Kind::user_event) {
    inbox.add_event(std::move(event), std::move(record));
  } else if (event.kind == Delivery::Kind::query) {
    s_.out.push(std::move(event));
  } else {
    inbox.offer_message(std::move(event));
  }
  return is_admitted;
}

// Takes an event or a query whose name is reserved, or is refused by the node's EventRules.
void EventGate::handle_internally(Delivery event) {
  if (!is_own_name(event.topic)) ++refused_;
  if (event.kind == Delivery::Kind::query) return answer_itself(event);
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
