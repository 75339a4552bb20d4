// The events that a leaving node hands over (membership/detect/own_leave.h): its own, and those of origins that are
// gone. Their first datagrams may be lost, or still wait for a link's pace, and the node may never return.
//
// The node syncs with the newest heir, until a sync has ended. A sync transfers all events that the peer lacks, and
// every release has it. No sync is needed for events that the summary in the last ack has covered (event_store.h).
// If a peer brings its events by a sync during the leave, it may be leaving too. Those are handed over again.
#pragma once

#include "membership/parts/service.h"
#include "services/events/counters.h"
#include "services/events/event_store.h"

#include <set>

namespace quorumor {

class EventHandover {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsLive, ReadsLeaving, UsesEffects, UsesOutputs>;

  EventHandover(const Needs& needs, EventCounters counters, const EventStore& store)
      : s_(needs), counters_(counters), store_(store) {}

  // `summary` is 0 if the peer's version sends none.
  void on_ack(std::uint8_t summary);
  void on_added(const EventHeader& event);
  void on_stream_ended(const StreamEnded& ended);
  std::size_t unconfirmed() const noexcept;
  void hand_over(Heirs heirs);
  void report();

 private:
  bool stays(const NodeId& id) const noexcept;
  void begin_again();

  Needs s_;
  EventCounters counters_;
  const EventStore& store_;
  WallTime confirmed_before_;  // a peer holds the events that were sent earlier
  Instant changed_at_;         // a sync that began earlier may lack an event
  bool has_synced_ = false;
  // Both are empty until the leave, and hold only origins of the store.
  std::set<NodeId> heard_, inherited_;  // origins of events during the leave; the second have synced with this node
};

}  // namespace quorumor
