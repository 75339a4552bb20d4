// A reordering buffer: delivers each origin's events in the order in which they were sent. It is a cursor over the
// event store. It keeps a key and a deadline for each waiting event, and builds the delivery when the event's turn has
// come. So the store's limits bound it, and rights are judged at that time.
//
// Terms:
// * An event is complete once this node has its payload. Its deadline is `wait_max` after that.
// * An event is passed once it is delivered, or a later one has skipped it.
// * History is what a running origin sent before this node knew that process (EventsTaken::told).
//
// The rule: deliver a complete event when nothing earlier of its origin is stored and not yet passed, and its
// predecessor is passed or known to be history. At its deadline, deliver the origin's earlier complete events, skip the
// others, and deliver this one.
//
// Nothing is known to be history while this node is catching up (sync_progress.h), or just after the origin has
// restarted (restarts.h). A skipped event returns to the queue once it is complete, so no later event overtakes it
// again. It then also waits for earlier skipped events. A carrier of a forwarded event also waits for other pools'
// orders that are on their way, because they may revoke its sender.
//
// An event is recorded (deliveries.h) only when it is delivered. After a restart, a sync brings the waiting ones again.
//
// An attacker can still: delay and reorder its own events, and delay forwarded events until their deadlines.
#pragma once

#include "services/events/cosigned_events.h"
#include "services/events/event_gaps.h"

#include <map>
#include <set>

namespace quorumor {

class EventSequencer {
 public:
  static constexpr Duration kPatience = 2s;  // for the answer to a request for a missing event
  static Duration wait_max(Duration gossip_interval) noexcept {
    return EventGaps::kGrace * gossip_interval + kPatience;
  }

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, UsesEffects, ReadsServices>;

  EventSequencer(const Needs& needs, EventStore& store, Deliveries& deliveries, QuorumEvents& quorum,
                 CosignedEvents& cosigned, EventGate& gate)
      : s_(needs), store_(store), deliveries_(deliveries), gate_(gate), quorum_(quorum), cosigned_(cosigned) {}

  // These three require that the event is verified and not delivered.
  // The event is complete. False if it was already.
  bool add(const Delivery& event);
  // The event lacks its payload. `add` or `give_up` must follow.
  void await(const Delivery& event);
  // The event has nothing to deliver. It still takes its turn, so that its successor waits for missing earlier events.
  void add_placeholder(const EventKey& key);

  // An incomplete event has ended. False if it was not awaited.
  bool give_up(const EventKey& key);
  // The store is about to drop this event.
  void on_drop(const EventKey& key);
  // Delivers the events whose turn has come. Called once all events of a call are added.
  void advance();
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }
  std::size_t size() const noexcept { return deadlines_.size(); }  // of complete events that wait

 private:
  struct Waiting {
    std::optional<Instant> deadline{};  // empty while the event is incomplete
    bool is_placeholder = false;
    bool is_carrier = false;
    bool was_skipped = false;
    // Delivery::large and a fetched Delivery::payload. The payload service may evict them during the wait.
    Payload large{}, small{};
  };

  void begin_wait(const EventKey& key, Waiting waiting, Duration wait);
  Waiting remove(const EventKey& key);
  void plan_advance();
  EventsTaken* progress_of(const EventKey& key);
  // True if another pool's orders may still arrive that were sent around this time.
  bool expects_orders(WallTime sent_at) const;
  bool follows_skipped(const EventKey& key) const;
  Instant turn_at(const EventKey& key, const Waiting& waiting);
  void pass_through(const EventKey& last);
  void pass(const EventKey& key);
  void deliver(const EventKey& key, const Waiting& waiting);

  Needs s_;
  EventStore& store_;
  Deliveries& deliveries_;
  EventGate& gate_;
  QuorumEvents& quorum_;
  CosignedEvents& cosigned_;
  std::map<EventKey, Waiting> waiting_;  // the queue
  std::set<EventKey> skipped_;           // incomplete events that have left the queue
  std::set<std::pair<Instant, EventKey>> deadlines_;
  std::set<EventKey> incomplete_orders_;
  bool is_advance_planned_ = false;
  std::optional<Instant> due_;
};

}  // namespace quorumor
