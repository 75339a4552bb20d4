// A cursor for each origin: how far its events are accounted for. The cursor waits at a gap while recovery runs, and
// reports the gap as missed when recovery gives up. The sequencer moves it over the events that have arrived.
//
// Terms:
// * A position is *settled* once it has had its turn, was reported as missed, or is history.
// * *History* is what an origin had sent before this node joined. It is delivered if it is live, but never missed.
// * A *mark* is a position that is known to exist, from the origin's claim or from one of its frames.
//
// Rules:
// * An origin continues its sequence numbers after a restart, so a gap also shows across processes. If it starts lower,
//   as after a lost disk, the last events of the former process are unknown. They get kRestartWait to arrive.
//   Equal numbers alone do not show a continuation, so its body states where it began (wire/former_events.h).
// * Recovery gives up when a sync that began after the gap was known has not filled it. That sync must be with the
//   origin. If the origin is gone, it takes three other members. Without such syncs, recovery gives up after kPatience
//   in which this node was in touch with the cluster. A node that loses touch for good reports the gap, but keeps it
//   open.
// * A settled event that arrives after all is still delivered, unless a later one has been.
// * The snapshot shows settled positions as delivered. After a restart, the first hole in that record is the cursor.
//   History that may still arrive is stored as a bound, and not as delivered. A delayed notice is stored as a flag.
//   If a process has sent the number 1 again, the unknown end of the former one stays a hole, so that a late event in
//   it is reported. Only the newest such hole is kept.
//
// An attacker can still: delay its own events, and make each member sync with it at the rate kSyncsOfOrigin. Liars
// that are all three peers of a gone origin can withhold its event, which is then really lost.
#pragma once

#include "membership/table/per_member.h"
#include "services/events/deliveries.h"
#include "services/events/missed_events.h"
#include "services/events/sync_progress.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace quorumor {

inline EventPosition position_before(EventPosition at) noexcept {
  return {at.generation, Sequence{std::max<std::uint64_t>(at.sequence.value, 1) - 1}};
}

class EventCursors {
 public:
  static constexpr Duration kPatience = 45s;  // a little longer than the requests of event_gaps.h
  static constexpr Duration kHistoryPatience = 10s;
  static constexpr Duration kRestartWait = 2s;
  static constexpr Rate kSyncs{1, 4s, 16}, kSyncsOfOrigin{1, 16s, 4};
  static constexpr std::size_t kMarksMax = 8;  // of one origin

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, UsesSampler, ReadsJoined, ReadsLive,
                                ReadsQuotas, UsesEffects>;

  EventCursors(const Needs& needs, const SyncProgress& syncs, const EventStore& store, Deliveries& deliveries,
               MissedEvents& missed)
      : s_(needs), syncs_(syncs), store_(store), deliveries_(deliveries), missed_(missed) {}

  // --- what shows that events exist ---
  void on_claim(const Member& origin);
  // `next`: the low half of the origin's next sequence, as one of its frames states it.
  void on_stated(const Member& origin, std::uint32_t next);
  // An event is verified. `is_running`: it is fresh, and of the origin's listed process.
  void on_verified(const EventKey& key, WallTime sent_at, bool is_running);
  // The origin has sent or signed an event from the future. It does not count as history, so its loss is reported.
  // It stays history if its process had ended before the join, and its TTL ends within kPatience of the join.
  void on_future(const EventKey& key, std::chrono::milliseconds ttl);
  // The store has dropped an event before its turn.
  void note_dropped(const NodeId& origin, EventPosition last) { add_mark(origin, open(origin), {last, s_.now}); }
  void on_restart(const Member& origin);  // requires: it still has the claim of its former process
  void on_member(const Member& origin);
  // This node was absent, so it can no longer tell the member's history from what it has missed.
  void count_all_of(const Member& origin);

  // --- recovery ---
  enum class Deferral : std::uint8_t { over_limit, from_future };
  // This node has refused an unverified event that it may take later.
  void on_deferred(const EventKey& key, Deferral why);
  void on_synced(const NodeId& peer, Instant began);

  // --- the sequencer ---
  struct Next {  // the origin's first event in the queue
    EventPosition first;
    Instant arrived, until;
    WallTime sent_at;
  };
  // Moves the cursor as far as it can go towards `next`, or towards the last mark. True if no gap remains.
  bool reach(const NodeId& origin, const std::optional<Next>& next);
  // The event that ends at `last` has had its turn. After an event that `is_ordered`, earlier ones come too late.
  void pass(const NodeId& origin, EventPosition last, bool is_ordered);
  enum class Lateness : std::uint8_t { in_time, late, late_and_reported };
  Lateness lateness_of(const NodeId& origin, EventPosition last) const;
  void note_reported(const NodeId& origin, EventPosition last);
  const std::set<NodeId>& with_marks() const noexcept { return with_marks_; }

  // The last event of the origin that this node knows of. Empty if it knows of none.
  std::optional<EventPosition> last_known(const NodeId& origin) const;
  void on_timer();

  void restore(const EventSnapshot::Delivered& record);
  // Adds the settled positions to the records in the snapshot.
  void save(EventSnapshot& out) const;

 private:
  static constexpr Duration kPruneEvery = 1min;

  struct Mark {
    EventPosition last;  // the sequence may be that of an earlier generation's event
    Instant since;
    bool is_start = false;  // this generation has begun after `last`
  };
  struct Cursor {
    EventPosition settled{}, ordered{}, reported{}, history{};  // the last position of each kind
    bool owes_notice = false;                                   // which the former process could not send any more
    bool knows_history = false;                                 // `history` is final
    std::vector<Mark> marks{};                                  // ascending
    EventPosition sought{};                                     // the end of the present gap
    Instant deferred_at{}, doubted_at{};                        // see on_deferred
    std::optional<Instant> synced_at{};                         // when the last sync with the origin began
    Instant sync_at{};
    Gcra syncs{};

    bool continues_with(EventPosition last, bool is_start, const Member* origin) const noexcept;
    // True if the end of the history was not delivered, and nothing later is settled.
    bool is_in_history() const noexcept { return ordered < history && settled <= history; }
  };
  // What this node knows of a member's history before it has a cursor.
  enum class Start : std::uint8_t {
    unknown,
    replaced,      // the same, and a new process has followed the one that was out of reach
    out_of_reach,  // the same, and the member has failed since
    doubtful,      // its events may be history, or may have been missed
    counted        // it has no history
  };
  struct Sync {
    NodeId peer;
    Instant began;
  };

  Cursor& open(const NodeId& origin);
  void note_joined();
  void note_running(const Member& origin);
  void note_history(const NodeId& origin, EventPosition last, bool is_final);
  void add_mark(const NodeId& origin, Cursor& cursor, Mark mark);
  void skip_recorded(const NodeId& origin, Cursor& cursor);
  bool cross(const NodeId& origin, Cursor& cursor, const Mark& mark, const std::optional<Next>& next);
  bool is_given_up(const NodeId& origin, const Cursor& cursor, const Mark& mark, const std::optional<Next>& next) const;
  bool is_gone(const NodeId& origin) const;
  std::size_t syncs_since(Instant since) const;
  void wish_sync(const NodeId& origin, Cursor& cursor, Instant since);
  EventPosition stored_end(const Cursor& cursor, const EventSnapshot::Delivered& record) const;

  Needs s_;
  const SyncProgress& syncs_;
  const EventStore& store_;
  Deliveries& deliveries_;
  MissedEvents& missed_;
  std::map<NodeId, Cursor> cursors_;  // only of origins in the member table, the store or the record of deliveries
  std::set<NodeId> with_marks_;
  std::set<NodeId> unreported_;  // their notice of a loss is delayed
  PerMember<Start> starts_{s_.table};
  PerMember<Instant> restarting_until_{s_.table};
  std::vector<Sync> last_syncs_;  // with kSyncsToDeclare different peers at most
  std::optional<WallTime> joined_at_;
  Gcra sync_wishes_;
  Instant prune_at_;
};

}  // namespace quorumor
