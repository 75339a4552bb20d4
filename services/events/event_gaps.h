// Finds events that this node missed, and asks for them. This is the fast way to recover from a few lost
// datagrams; event_repair.h finds the rest. Sequences show what is missing: a taken event proves that all
// lower numbers were assigned, and every message states its sender's next event (Message::next_event), so that every
// member that hears the origin also notices if the last event of a burst is missing.
//
// Rules:
// * Missing events are noticed once, when a later sequence is taken or stated. There are two marks for this:
//   EventsTaken::noticed, and EventsTaken::shown for what signed events show. Both begin at the sequence that the
//   origin's first core named; a sync brings earlier events. Before this node has joined, nothing counts as missing,
//   because a sync follows.
// * The tree comes first: a gap is asked for by a Want only after kGrace gossip intervals. The first Want goes to the
//   origin if it was heard since the gap was noticed or just before, else to a random member; further ones alternate
//   between the two, kTries in all, at growing intervals. After that nobody has the event any more, or its time is
//   over.
// * One Want every kWantEvery, for at most kItems events of one origin. Events that were asked for least often go
//   first, so that those that nobody has do not delay the others.
// * These Wants have low priority (membership/spread/pacer.h). If a member's pace has no room, another one is asked.
// * Bound: kMost gaps; of one origin the newest kOfOrigin (kStated, if only a statement of the origin, which is not
//   signed, shows them). When full, the oldest gap of the origin with the most gaps is dropped.
// * If an origin's events could not be obtained, only its newest kDoubted gaps are asked for during kDoubt. So it is
//   with an origin that floods this node (Quotas::floods), and these are asked for kFloodTries times.
//
// An attacker can still: state, or sign, numbers without events. However far ahead such a number is, it costs each
// reader kStated gaps, that is kStated * kTries / kItems Wants of 100 to 400 bytes within a minute; further ones cost
// less, and there is never more than one Want every kWantEvery. Other origins' events wait only for newly invented
// gaps. Readers that believed the attacker may lose its own events.
//
// While nothing is missing, nothing is drawn, sent or allocated. A step costs O(gaps held).
#pragma once

#include "membership/spread/sender.h"
#include "services/events/counters.h"
#include "services/events/deliveries.h"
#include "services/events/event_store.h"

namespace quorumor {

class EventGaps {
 public:
  static constexpr std::size_t kMost = 256;
  static constexpr std::size_t kOfOrigin = 64;  // more than a burst (budgets::own_events)
  static constexpr std::size_t kStated = 16;
  static constexpr std::size_t kDoubted = 4;
  static constexpr Duration kDoubt = 60s;
  static constexpr int kGrace = 10;  // gossip intervals
  // All tries fit into a TTL of a minute. If one datagram in five is lost, one gap in 200,000 gets no answer; if every
  // other one is lost, one in 30.
  static constexpr unsigned kTries = 12, kFloodTries = 2;
  static constexpr Duration kPause = 1s, kPauseMost = 4s;  // after the first try, and after the third and later ones
  static constexpr Duration kWantEvery = 100ms;
  static constexpr std::size_t kItems = 8;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesSampler, UsesTable, ReadsContacts, ReadsJoined,
                                ReadsRejoins, ReadsQuotas>;

  EventGaps(const Needs& needs, EventCounters counters, Sender& sender, EventStore& store, Deliveries& deliveries)
      : s_(needs), counters_(counters), sender_(sender), store_(store), deliveries_(deliveries) {}

  // Requires: these events of the origin's current generation have just been taken, in one record.
  void on_taken(Member& origin, Sequence first, Sequence last);
  // `next`: the low half of the origin's next sequence, as an authenticated frame of the origin states it.
  void on_stated(Member& origin, std::uint32_t next);
  void on_erase(const Member& origin);
  // Both do nothing before this node has joined.
  void on_timer();
  std::optional<Instant> next_deadline() const;
  std::size_t size() const noexcept { return gaps_.size(); }

 private:
  struct Gap {
    NodeId origin{};
    Sequence sequence;
    Generation generation;
    bool is_stated = false;  // only an unsigned statement shows that it exists
    unsigned tries = 0;
    Instant due;
  };
  using Gaps = std::vector<Gap>;
  struct Before;

  void notice(Member& origin, Sequence begin, Sequence end, bool is_stated);
  void add(const Member& origin, Sequence sequence, bool is_stated);
  void trim(Member& origin, std::size_t most);
  void doubt(Member& origin);
  void drop_one();
  bool is_missing(const Member& origin, Sequence sequence) const;
  bool is_open(const Gap& gap);
  void drop_closed();
  void ask(const Gap& first);
  Member* whom(const Gap& gap, Member& origin);
  Duration grace() const noexcept;
  static Duration pause_after(unsigned tries) noexcept;

  Needs s_;
  EventCounters counters_;
  Sender& sender_;
  const EventStore& store_;
  const Deliveries& deliveries_;
  PerMember<Instant> doubted_until_{s_.table};  // nobody had events that the origin stated
  Gaps gaps_;                                   // by origin and sequence
  Instant due_;                                 // when the first gap is due, or earlier; meaningless without gaps
  Instant next_want_;                           // the earliest time for it
};

static_assert(EventGaps::kItems <= limits::kWants, "they go into one Want");

}  // namespace quorumor
