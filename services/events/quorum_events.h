// Events that no single member can cause (docs/protocol/events.md). Each signer states the same name and payload in an
// event of its own. The application gets the event once, when k of the drawn members have signed. The policy draws and
// counts the signers as it does the observers of a member. The draw is the same for all such events of an epoch, so
// nobody can choose a name for which liars are drawn. B liars can neither cause an event nor prevent it.
//
// Rules:
// * This node delivers only while it could declare a death (Transitions::may_declare). An eclipsed node, or one
//   that has just started, may compute k for too few members.
// * A keymaster cannot lower k below this node's minimum protection.
// * A statement counts until its TTL ends, even if its signer restarts meanwhile.
// * A statement counts only towards the largest k that was in force since it arrived. Otherwise leaves would lower k
//   and deliver what too few have signed. Later statements are not bound by it, so it cannot block the event.
// * Whatever the cluster's size and protection, k is at least 2 until all other members have left or are evicted. Even
//   then only this node's own statement is enough.
// * That k is not stored. A statement that needs more than the present k enters the record of deliveries, so a restart
//   ignores it.
// * No statement is discarded for not counting yet. Open statements are judged again when the gate opens or the epochs
//   change, and kJudgedAgain contents are judged each second because the standing of members changes.
// * A delivered event absorbs all statements that were signed before the last of its own statements ended. Otherwise
//   late signers would cause it twice. Statements enter the record of deliveries when they are used or absorbed.
// * A decision is final. While the application has not taken the event, the inbox keeps its late signers, because k may
//   rise (inbox.h).
// * If an [[allow]] rule refuses the event, its statements stay open, so that permitted members can still sign. The
//   application sees one of those as the sender.
// * They also stay open if the agent has a handler that needs a trusted signer (services/access/access.h). The event is
//   delivered at its quorum, and again with Delivery::is_repeat once a trusted member has signed.
// * If the event is not delivered when this node's own statement ends, the application gets Event::undeliverable.
//
// Bound: statements live in the event store, and this class only indexes them. So each signer has its own share, and
// no signer can displace the statements of another. Delivered contents: EventSnapshot::kAgreedMost; beyond that, the
// oldest is dropped.
#pragma once

#include "membership/state/transitions.h"
#include "services/events/counters.h"
#include "services/events/deliveries.h"
#include "services/events/event_gate.h"
#include "services/events/large_events.h"

#include <deque>
#include <map>

namespace quorumor {

class QuorumEvents {
 public:
  static constexpr std::size_t kJudgedAgain = 512;

  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsGeneration, ReadsRing, ReadsTable, ReadsVerdicts,
                                UsesPolicy, UsesOutputs>;

  QuorumEvents(const Needs& needs, EventCounters counters, Transitions& transitions, EventStore& store,
               Deliveries& deliveries, EventGate& gate, LargeEvents& large);
  QuorumEvents(const QuorumEvents&) = delete;  // the store refers to this object
  QuorumEvents& operator=(const QuorumEvents&) = delete;

  // Takes a statement from the store; does nothing if the store has dropped it.
  void take(const EventKey& statement);
  // The payload of a statement that was taken has arrived.
  void on_payload(const EventKey& statement);
  void on_ring();
  void on_timer();
  void on_drop(const EventKey& key, const EventStore::Held& held);  // the store is about to drop this event
  std::optional<Instant> next_deadline() const;

  // The record of delivered contents, which also serves quorum events of other pools. `is_absorbed`: a statement that
  // was signed at this time belongs to a delivered event.
  bool is_absorbed(const Digest& content, WallTime signed_at) const noexcept;
  bool has_delivered(const EventStore::Held& statement) const;  // the event that the statement is about
  void note_delivered(const Digest& content, WallTime ends);

  void restore(const std::vector<EventSnapshot::Agreed>& agreed);
  // Adds all delivered contents, or only those since note_written.
  void save(EventSnapshot& out, bool all) const;
  void note_written() noexcept { unwritten_ = 0; }

  std::size_t statements() const noexcept { return open_.size(); }  // at most the size of the store
  std::size_t bytes() const noexcept;                               // of all that is held; at most bytes_most()
  static std::size_t bytes_most() noexcept;

 private:
  struct Statement {
    Digest content{};
    EventKey key;
    friend auto operator<=>(const Statement&, const Statement&) = default;
  };
  struct Terms {
    Instant until;           // the end of its TTL
    std::size_t needed = 1;  // the largest k since it arrived
  };
  using Open = std::map<Statement, Terms>;
  struct Own {
    Delivery statement;
    Instant until;
  };
  struct Done : EventSnapshot::Agreed {
    Instant until;
  };
  struct Count {
    std::vector<Witness> witnesses;    // one for each signer that is drawn, or may be once others are out of reach
    std::vector<EventKey> statements;  // of each of them, the one that lasts longest
    Tally tally;
    std::size_t needed = 0;  // the largest of the statements considered; 0: there is none

    bool is_enough() const noexcept { return tally.condemned && tally.counting >= needed && !statements.empty(); }
  };

  bool is_live(const Open::value_type& statement) const noexcept;
  Delivery delivery_of(const Digest& content, const Count& counted) const;
  void note_late_signer(const Statement& statement, const EventStore::Held& held);
  std::size_t present_quorum() const;
  bool must_follow_quorum() const;
  void follow_quorum();
  void retire(const Digest& content);
  Count count(const Digest& content, std::size_t needed_most) const;
  void judge(const Digest& content);
  void judge_some(std::size_t contents);
  void note_done(const EventSnapshot::Agreed& agreed);
  void report(const Digest& content, const Delivery& statement) const;

  Needs s_;
  EventCounters counters_;
  const Transitions& transitions_;
  EventStore& store_;
  Deliveries& deliveries_;
  EventGate& gate_;
  LargeEvents& large_;
  Open open_;
  std::map<Digest, Own> own_;  // contents that this process has signed and not delivered yet
  // Contents of open statements whose quorum a rule or a handler has refused. True if the event was delivered anyway.
  std::map<Digest, bool> refused_;
  std::deque<Done> done_;      // oldest first
  std::size_t unwritten_ = 0;  // at the end of done_
  Digest judged_{};            // the last content that was judged again
  std::size_t needed_ = 1;     // k when it was last read; no open statement needs less
  bool was_gated_ = false;     // a judgement was skipped because the gate was closed
  Instant look_at_;
};

}  // namespace quorumor
