// A reordering buffer: delivers each origin's events in the order in which they were sent, and never an earlier one
// after a later one. It keeps a key for each waiting event, and builds the delivery from the store at the event's turn.
// So the store's limits bound it, and rights are judged at that time.
//
// Terms:
// * An event is *complete* once this node has its payload.
// * Queries and events with several signers are *unordered*. They take their turn like other events, but wait only
//   until a deadline, and are never too late.
// * The *backlog* is the events that arrive while this node catches up (sync_progress.h).
//
// Rules:
// * An origin's first event in the queue has its turn when it is complete, and no gap is before it (event_cursors.h).
// * An incomplete event is missed when its TTL ends. If its download stalls for kStalled while a later event waits, it
//   is missed then.
// * Among origins, the earliest sending time goes first. An event of the backlog also makes the later events of other
//   origins wait, for kBacklogWait at most, and for kStalled at most while it is incomplete.
// * While syncs may still bring earlier events, an event waits for them, for SyncProgress::wait_max at most. A carrier
//   of a forwarded event also waits that long for other pools' orders, because they may revoke its sender.
//
// An event is recorded (deliveries.h) only at its turn. After a restart, a sync brings the waiting ones again.
//
// An attacker can still: delay its own events, and delay forwarded events by one wait. If the rules admit it, it can
// delay all events at a node that catches up by kBacklogWait.
#pragma once

#include "services/events/cosigned_events.h"
#include "services/events/event_cursors.h"

#include <functional>
#include <map>
#include <set>

namespace quorumor {

class EventSequencer {
 public:
  static constexpr Duration kStalled = 30s;
  static constexpr Duration kBacklogWait = 60s;
  static constexpr Duration kRecheckEvery = 250ms;  // while an event or a cursor waits

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, UsesEffects>;
  struct Parts {
    EventStore& store;
    Deliveries& deliveries;
    const SyncProgress& syncs;
    EventCursors& cursors;
    MissedEvents& missed;
    const LargeEvents& large;
    QuorumEvents& quorum;
    CosignedEvents& cosigned;
    EventGate& gate;
  };
  // Gives a delivery its payloads. False if one is missing: `add` or `lose` follows then.
  using Gather = std::function<bool(Delivery&)>;

  EventSequencer(const Needs& needs, const Parts& parts, Gather gather);

  // These three require that the event is verified and not delivered.
  // The event is complete. False if it was already, or comes too late.
  bool add(const Delivery& event);
  // The event lacks its payload. `add`, `lose` or `give_up` must follow.
  void await(const Delivery& event);
  // The event has nothing to deliver. It still takes its turn, so that its successor waits for missing earlier events.
  void add_placeholder(const EventKey& key);

  // An incomplete event has ended, and is missed. False if it was not awaited.
  bool lose(const EventKey& key);
  // An incomplete event needs no delivery. False if it was not awaited.
  bool give_up(const EventKey& key);
  // The store is about to drop this event.
  void on_drop(const EventKey& key);
  // Delivers the events whose turn has come. Called once all events of a call are added.
  void advance();
  void on_timer();
  std::optional<Instant> next_deadline() const;
  std::size_t size() const noexcept;  // the number of complete events that wait

  // An event was missed before its TTL ended, because its download had stalled.
  std::function<void(const EventKey&)> on_stalled;

 private:
  enum class State : std::uint8_t { incomplete, complete, placeholder };
  struct Waiting {
    State state = State::incomplete;
    EventPosition last{};  // of the positions that the event covers
    Instant arrived{}, until{};
    WallTime sent_at{};
    Instant holds_others_until{};       // only in the backlog
    std::optional<Instant> deadline{};  // of a complete, unordered event
    bool is_ordered = false;
    bool is_query = false;
    bool is_carrier = false;
    bool has_payload = false;   // in the payload service, which may evict it during the wait
    bool was_complete = false;  // and it has been counted
    bool is_wanted = false;     // by the application, when its download began
  };
  using Queue = std::map<EventKey, Waiting>;
  enum class Turn : std::uint8_t { now, later, stalled };

  Waiting* enter(const EventKey& key);
  Waiting* enter(const Delivery& event);
  void set_state(const EventKey& key, Waiting& waiting, State state);
  void remove(Queue::iterator at);
  void plan_advance();
  Queue::iterator first_of(const NodeId& origin);
  Turn turn_of(const EventKey& key, const Waiting& waiting);
  bool awaits_syncs(const Waiting& waiting) const;
  bool is_in_the_way(const EventKey& key) const;
  void miss(Queue::iterator at);
  void keep_payloads();
  void pass(const EventKey& key);
  bool deliver(const EventKey& key);
  void hand_on(const EventKey& key, Delivery event);

  Needs s_;
  EventStore& store_;
  Deliveries& deliveries_;
  const SyncProgress& syncs_;
  EventCursors& cursors_;
  MissedEvents& missed_;
  const LargeEvents& large_;
  QuorumEvents& quorum_;
  CosignedEvents& cosigned_;
  EventGate& gate_;
  Gather gather_;
  Queue waiting_;
  std::set<std::pair<Instant, EventKey>> deadlines_;
  std::set<EventKey> incomplete_orders_;
  bool is_advance_planned_ = false;
  Instant recheck_at_, keep_payloads_at_;
};

}  // namespace quorumor
