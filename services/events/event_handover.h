// The events that a leaving node hands over (membership/detect/own_leave.h): its own, and those of origins that are
// gone. Their first datagrams may be lost, or still wait for a link's pace, and the node may never return.
//
// The node syncs with the newest heir, and the end of that sync is the confirmation (leave_confirmations.h). A sync
// transfers all events that the peer lacks.
// If a peer brings its events by a sync during the leave, it may be leaving too. Those are handed over again.
#pragma once

#include "membership/parts/service.h"
#include "membership/parts/services/leave_confirmations.h"
#include "services/events/counters.h"
#include "services/events/event_store.h"

#include <set>

namespace quorumor {

class EventHandover {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsLive, ReadsLeaving, UsesEffects, UsesOutputs>;

  EventHandover(const Needs& needs, EventCounters counters, const EventStore& store)
      : s_(needs), counters_(counters), store_(store) {}

  // `summary` is 0 if the ack has none.
  void on_ack(std::uint8_t summary);
  void on_added(const EventHeader& event);
  void on_stream_ended(const StreamEnded& ended);
  // The number of live events that still need a confirmation.
  std::size_t unconfirmed() const noexcept { return unconfirmed_since(WallTime::min()); }
  void hand_over(Heirs heirs);
  // Warns the operator of events that may be lost with this node.
  void report();

 private:
  bool is_other_staying(const NodeId& id) const noexcept;
  std::size_t unconfirmed_since(WallTime sent) const noexcept;

  Needs s_;
  EventCounters counters_;
  const EventStore& store_;
  LeaveConfirmations confirmations_;  // the heirs that have confirmed since the events to hand over last changed
  WallTime spread_before_;            // the last ack showed that its sender held the events that were sent earlier
  // Both are empty until the leave, and hold only origins of the store.
  std::set<NodeId> origins_heard_;      // their events have arrived during the leave
  std::set<NodeId> origins_inherited_;  // they have then begun a sync with this node, so they may be leaving too
};

}  // namespace quorumor
