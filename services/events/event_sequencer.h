// Delivers events to the application, those of one origin in the order in which they were sent. Gossip brings a burst
// in any order, mostly the newest first.
//
// Rules:
// * An event that was taken is delivered once all earlier events of its origin are (EventsTaken::told is the next
//   sequence), or once it has waited long enough for them: the time that gossip has, and kPatience for the answer to a
//   Want (event_gaps.h). A missing event delays the events behind it once. If it arrives later after all, it is
//   delivered late; its sequence shows that.
// * Events do not wait for what event_gaps.h treats as history. That is not always known: the first event of an origin
//   that a joiner hears may wait in vain for earlier ones that ended long ago. A query waits half its TTL at most.
// * While a starting node's first sync is under way, events of other members wait that long for its end, because it
//   may bring earlier ones. Its peer may lack some. So until the syncs that follow a start are done (sync_progress.h),
//   an event also waits that long for a predecessor that is history.
// * An event also waits that long for earlier events that were taken and lack their payload, in any generation and
//   also if they are history. An event that was overtaken delays only other overtaken ones.
// * An event is recorded (deliveries.h) only when it is delivered. After a restart, a sync brings the waiting ones
//   again.
// * Bound: kMost events, or more at a raised event rate, and one origin's backlog more while payloads are missing. When
//   more wait, the first event of the origin with the most waiting events is delivered out of turn: an origin that
//   omits sequences delays and reorders only its own events.
#pragma once

#include "services/events/cosigned_events.h"
#include "services/events/event_gaps.h"

#include <map>
#include <set>

namespace quorumor {

class EventSequencer {
 public:
  static constexpr std::size_t kMost = 256;
  static constexpr Duration kPatience = 2s;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, UsesEffects, ReadsQuotas, ReadsJoined,
                                ReadsServices>;

  EventSequencer(const Needs& needs, Deliveries& deliveries, QuorumEvents& quorum, CosignedEvents& cosigned,
                 EventGate& gate)
      : s_(needs), deliveries_(deliveries), gate_(gate), quorum_(quorum), cosigned_(cosigned) {}

  // False if the event is waiting already. Requires: it is verified and not delivered yet.
  bool add(Delivery event);
  // The event is in the store, and lacks its payload. `add` or `give_up` must follow.
  void await(const EventKey& key);
  // The event has ended. False if it was not awaited.
  bool give_up(const EventKey& key);
  // The origin's waiting events are judged again at the end of this call.
  void on_erase(const Member&) { s_.effects.post(EventsHeld{}); }
  // Delivers the events that need not wait any longer. Called once all events of a call are added, and when a waiting
  // time is over.
  void tell_ready();
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return due_; }
  std::size_t size() const noexcept { return held_.size(); }

 private:
  struct Held {
    Delivery event;
    Instant until;
    bool was_overtaken = false;
  };
  using HeldMap = std::map<EventKey, Held>;
  HeldMap::iterator end_of(const NodeId& origin);
  bool is_ready(const EventKey& key, const Held& held);
  void note_news();
  // The state of the origin's current generation; nullptr if the event is of an earlier one.
  EventsTaken* taken_of(const Delivery& event);
  void tell(Delivery& event);
  void tell_one_out_of_turn();

  Needs s_;
  Deliveries& deliveries_;
  EventGate& gate_;
  QuorumEvents& quorum_;  // where statements go that need others
  CosignedEvents& cosigned_;
  HeldMap held_;
  std::set<EventKey> awaited_, overtaken_;  // events that lack their payload; the store bounds them
  bool has_news_ = false;                   // an event was added since the last tell_ready
  std::optional<Instant> due_;              // when the first of them has waited for long enough
};

}  // namespace quorumor
