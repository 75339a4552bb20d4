// Keeps a leaving node until another member holds its live events. Their first datagrams may be lost, or still wait
// for a link's pace, and the node may never return.
//
// The node syncs with a random member, and with another one after each kAgain, until a sync has ended. A sync transfers
// all events that the peer lacks, and every release has it. No sync is needed for events that the summary in the last
// ack has covered (event_store.h).
#pragma once

#include "membership/parts/sampler.h"
#include "services/events/counters.h"
#include "services/events/event_store.h"

namespace quorumor {

class EventHandover {
 public:
  static constexpr Duration kAgain = 300ms;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, UsesTable, ReadsContacts, UsesSampler, ReadsLive, ReadsLeaving,
                                UsesEffects, UsesOutputs>;

  EventHandover(const Needs& needs, EventCounters counters, const EventStore& store)
      : s_(needs), counters_(counters), store_(store) {}

  // `summary` is 0 if the peer's version sends none.
  void on_ack(std::uint8_t summary);
  void on_stream_ended(const StreamEnded& ended);
  bool delays_leave() const noexcept;
  void on_timer();
  std::optional<Instant> next_deadline() const;
  void on_call_end();

 private:
  std::size_t unconfirmed() const noexcept;

  Needs s_;
  EventCounters counters_;
  const EventStore& store_;
  WallTime confirmed_before_;        // a peer holds the events that were sent earlier
  std::optional<Instant> again_at_;  // set once a sync was started
  bool is_over_ = false;
};

}  // namespace quorumor
