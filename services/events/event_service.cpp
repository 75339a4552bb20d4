#include "services/events/event_service.h"

#include "membership/spread/rumor_queue.h"
#include "services/events/budgets.h"

namespace quorumor {
namespace {

constexpr RumorKind kEventRumors[] = {RumorKind::event};
constexpr Budget kEventBudgets[] = {{kEventChannel, "events", budgets::events}};

}  // namespace

constexpr ServiceDeclaration EventService::kDeclaration{.name = "events",
                                                        .make = make_service<EventService>,
                                                        .rumors = kEventRumors,
                                                        .budgets = kEventBudgets,
                                                        .counters = kEventCounters};

EventService::EventService(const ServiceHost& host)
    : s_(host),
      gate(host),
      store(host),
      deliveries(host),
      gaps(host, EventCounters(host.own_counters), host.sender, store, deliveries),
      quorum(host, EventCounters(host.own_counters), host.transitions, store, deliveries, gate),
      order(host, deliveries, quorum, gate),
      events(host, EventCounters(host.own_counters), host.self_claim, store, deliveries, gaps, quorum, order) {}

IntakeResult EventService::on_rumor(RumorOffer& offer) {
  const IntakeResult result = events.take(offer.rumor, offer.sender, offer.forgotten_credential);
  offer.missing = events.missing();
  offer.coordinate = events.waiting().coordinate;
  return result;
}

void EventService::on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) {
  add(events.find(item.id, Sequence{item.coordinate}));
}

// Members that know a flooder's new process take no events of its former one.
void EventService::on_restart(const Member& member) {
  if (s_.quotas.floods(s_.now, member)) s_.queue.erase_about(member.id(), RumorKind::event);
}

void EventService::on_erase(const Member& member) {
  gaps.on_erase(member);
  order.on_erase(member);
}

void EventService::on_frame(Member& sender, const std::optional<Endpoint>& /*from*/, const Message& message) {
  gaps.on_stated(sender, message.next_event);
}

void EventService::on_awaited_frame(const Member& sender, const Message& message) {
  events.repair().on_ack(sender, message.event_summary);
}

void EventService::on_effect(const Effect& effect) {
  if (std::holds_alternative<EventsHeld>(effect)) order.tell_ready();
}

void EventService::on_timer() {
  store.on_timer();
  deliveries.on_timer();
  gaps.on_timer();
  quorum.on_timer();
  order.on_timer();
}

std::optional<Instant> EventService::next_deadline() const {
  std::optional<Instant> earliest = gaps.next_deadline();
  keep_earlier(earliest, quorum.next_deadline());
  keep_earlier(earliest, order.next_deadline());
  return earliest;
}

}  // namespace quorumor
