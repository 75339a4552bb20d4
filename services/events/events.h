// Application events: each is signed by its origin and delivered once at every member that is reachable during its TTL.
// The signature proves only that the origin sent the event. For events that need several signers see quorum_events.h.
//
// An event is valid by its signature and its time alone. It does not depend on the origin's present claim, so it
// survives the origin's restart, leave or death. This class signs and verifies events. Its neighbours hold them
// (event_store.h), find missing ones (event_gaps.h, event_repair.h), order them (event_sequencer.h) and record their
// delivery (deliveries.h). Holding and delivering are separate: a restarted node holds an event again for others
// without delivering it again.
//
// Checks, cheapest first: layout, the origin's credential, the store, time, the payload's digest, room and rate limits,
// then the signature. Nothing changes before the signature is verified, so only the origin can use up its limits.
// The result `refused` is for events that no honest member passes on. `known` is for all others that are not taken.
//
// Time: a member takes an event if its clock is within [at - kSkew, at + ttl + kSkew].
//
// Rate limits for each origin. A deferred event is not recorded anywhere, so gap repair or a sync brings it again.
// * All events: budgets::event_backlog. Its burst covers what an honest origin can send in the longest TTL, so a member
//   that returns takes the whole backlog at once.
// * Fresh events, sent within the last kSkew: budgets::events. The origin's own node allows less (budgets::own_events).
//   An origin that itself brings fresh events above this limit floods. This node then stops passing on its events,
//   holds only the newest EventGaps::kDoubted, and grants it no backlog.
// * Gossip: budgets::events again, for fresh and old events together. Beyond it an event is delivered and held, but
//   not passed on.
//
// An event stays in the gossip queue for kToldFor at most. Otherwise a node that was alone would send thousands of
// datagrams to the first member that comes.
#pragma once

#include "membership/parts/intake_result.h"
#include "membership/state/self_claim.h"
#include "membership/table/snapshot.h"
#include "services/events/counters.h"
#include "services/events/event_repair.h"
#include "services/events/event_sequencer.h"

namespace quorumor {

class Events {
 public:
  static constexpr std::chrono::milliseconds kSkew = EventStore::kSkew;
  static constexpr std::uint64_t kReissueAfter = 256;  // own events, until the own core is re-issued
  static constexpr Duration kToldFor = 60s;
  static constexpr std::size_t kDirectMost = 128;  // members that an asker tells itself (queries.h)
  static constexpr Duration kWarnAgain = 1h;       // of clocks

  using Needs = quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf,
                                ReadsRing, UsesTable, ReadsFloors, ReadsVerdicts, UsesQueue, UsesCounters,
                                UsesNextEvent, ReadsJoined, ReadsLeaving, ReadsSilent, ReadsLive, UsesSnapshot,
                                UsesOutputs, UsesEffects, UsesOldKey, UsesQuotas, UsesPolicy>;

  Events(const Needs& needs, EventCounters counters, SelfClaim& self, EventStore& store, Deliveries& deliveries,
         EventGaps& gaps, QuorumEvents& quorum, EventSequencer& order)
      : s_(needs),
        counters_(counters),
        self_(self),
        store_(store),
        deliveries_(deliveries),
        gaps_(gaps),
        quorum_(quorum),
        order_(order) {}

  // The error that prevents a broadcast now; nullopt if there is none.
  std::optional<BroadcastError> check(std::string_view name, std::size_t payload, std::chrono::milliseconds ttl,
                                      EventPolicy policy = EventPolicy::origin_signed) const;
  // Signs and queues the event, and delivers it to this node's application too; re-issues the own core every
  // kReissueAfter. Requires: `check` returns nullopt.
  void broadcast(std::string_view name, Bytes payload, std::chrono::milliseconds ttl,
                 EventPolicy policy = EventPolicy::origin_signed);

  // Requires: rumor.kind == event. If the result is `orphaned`, missing() names what the event depends on, waiting()
  // the event itself.
  // `sender`: the member that has brought it, if one has. `forgotten`: the last credential that was offered for a
  // forgotten member, not verified; it is used if the event is that member's.
  IntakeResult take(const Rumor& rumor, const NodeId* sender = nullptr, Bytes forgotten = {});
  const WantItem& missing() const noexcept { return missing_; }
  const WantItem& waiting() const noexcept { return waiting_; }
  EventRepair& repair() noexcept { return repair_; }

  const EventStore& store() const noexcept { return store_; }
  // True if this node holds an event of its own.
  bool has_own() const noexcept;
  // An event of the origin's current generation. The record is empty if the event is not held. Views are valid until
  // the next non-const call.
  Rumor find(const NodeId& origin, Sequence sequence) const;

  // Call once at the start, after the snapshot's members are restored.
  void restore(const Snapshot& snapshot);
  // Everything that a restart needs, or only what has changed since note_written.
  EventSnapshot save(bool all) const;
  void note_written();
  bool is_unwritten() const noexcept { return deliveries_.is_unwritten() || own_written_ < own_newest_; }

 private:
  using Signer = Shared<HeldCredential>;

  Rate own_rate() const;
  IntakeResult orphan(RumorKind kind, const EventHeader& event) noexcept;
  IntakeResult admit_forgotten(const EventHeader& event, Bytes credential);
  IntakeResult judge(const EventHeader& event, const Signer& signer, const Member* origin, const Rumor& rumor,
                     bool is_by_origin);
  IntakeResult meet_again(const EventHeader& event, const Signer& signer, const Rumor& held, const Rumor& rumor);
  bool in_time(const EventHeader& event) const noexcept;
  bool is_fresh(const EventHeader& event) const noexcept { return event.at + kSkew >= s_.wall_now(); }
  bool is_delivered(const EventHeader& event) const noexcept;
  bool is_within_limits(const EventHeader& event, const Member* origin, bool is_by_origin);
  void warn_of_clock(const EventHeader& event, const Member& origin, const Rumor& rumor);
  void apply(const EventHeader& event, const Signer& signer, Member* origin, const Rumor& rumor);
  void pass_on(const EventHeader& event, const Member& origin, const Rumor& rumor);
  void deliver(const EventHeader& event, Member* origin);
  void restore_own(const EventSnapshot::Own& own);
  void restore_windows(const std::vector<SnapshotWindow>& windows);

  Needs s_;
  EventCounters counters_;
  SelfClaim& self_;
  EventStore& store_;
  Deliveries& deliveries_;
  EventGaps& gaps_;
  QuorumEvents& quorum_;
  EventSequencer& order_;
  EventRepair repair_{s_, store_};
  Gcra own_;  // this node's own events
  EventPosition own_newest_, own_written_;
  WantItem missing_, waiting_;
  Instant warn_at_;
};

}  // namespace quorumor
