// Application events as a service. It owns the parts that events.h describes, and passes the core's hooks to them.
#pragma once

#include "membership/parts/service.h"
#include "services/events/events.h"

namespace quorumor {

class EventService final : public Service {
  Needs<ReadsClock, ReadsQuotas, UsesQueue> s_;

 public:
  static const ServiceDeclaration kDeclaration;

  explicit EventService(const ServiceHost& host);

  IntakeResult on_rumor(RumorOffer& offer) override;
  void on_want(const WantItem& item, FunctionRef<void(const Rumor&)> add) override;
  void on_restart(const Member& member) override;
  void on_erase(const Member& member) override;
  void on_frame(Member& sender, const std::optional<Endpoint>& from, const Message& message) override;
  void on_awaited_frame(const Member& sender, const Message& message) override;
  void fill_ack(Message& ack) const override { ack.event_summary = store.summary(); }
  bool needs_all_members() const noexcept override { return events.has_own(); }
  void on_ring() override { quorum.on_ring(); }
  void on_effect(const Effect& effect) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

  EventGate gate;
  EventStore store;
  Deliveries deliveries;
  EventGaps gaps;
  QuorumEvents quorum;
  EventSequencer order;
  Events events;
};

}  // namespace quorumor
