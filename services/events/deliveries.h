// The record of the events that this node has delivered to its application. It prevents a second delivery when the
// tree, a sync or a replay brings an event again. The record is independent of the member table, so it survives the
// origin's restart and `forget`. It is stored in the snapshot, so it survives this node's restart.
//
// Each origin has ascending ranges of positions (generation, sequence). Without gaps, one range covers a generation.
//
// Rules:
// * A range is kept unchanged for kKept after its last delivery, by the monotonic clock. By then every event up to its
//   end has expired, so it is merged with everything before it. The merged range stays while the origin is in the
//   member table: setting the wall clock back does not let old events in again.
// * A range beyond the origin's present generation is never merged that way, and ends after kKept. Why: a thief who
//   signs a huge generation must not block the owner's events after the key is replaced.
// * Bounds: those of EventSnapshot. An origin with too many ranges has its two lowest merged, so it can lose an event
//   but never gets one delivered twice. Beyond the total, the same happens to the origin with the most ranges.
//
// Cost: O(log) to ask; O(ranges of the origin) to add; a walk over all origins once a minute.
#pragma once

#include "membership/parts/needs.h"
#include "membership/table/event_snapshot.h"

#include <map>
#include <optional>
#include <set>

namespace quorumor {

class Deliveries {
 public:
  static constexpr Duration kKept = kEventTtlMax + 10min;

  // No event has this position. A range that begins here includes what an origin has sent before this node knew it.
  static constexpr EventPosition kBeforeAll{Generation{}, Sequence{1}};

  using Needs = quorumor::Needs<ReadsClock, ReadsTable, UsesSnapshot>;

  explicit Deliveries(const Needs& needs) : s_(needs) {}

  enum class Verdict : std::uint8_t {
    news,
    delivered,
    too_old  // in a merged range: it may have been delivered
  };
  Verdict judge(const NodeId& origin, EventPosition at) const noexcept;
  bool has(const NodeId& origin, EventPosition at) const noexcept { return judge(origin, at) != Verdict::news; }
  bool has(const NodeId& origin, EventRange range) const noexcept;  // all of it
  void add(const NodeId& origin, EventPosition at) { add(origin, EventRange{at, at}); }
  void add(const NodeId& origin, EventRange range);
  // The origin's first range that ends after `at`.
  std::optional<EventRange> first_beyond(const NodeId& origin, EventPosition at) const noexcept;
  void forget(const NodeId& origin);
  // The sequence after the last one delivered in this generation; 0 if there is none.
  Sequence next(const NodeId& origin, Generation generation) const noexcept;
  void on_timer();

  // Replaces the origin's record. Requires: the entry is valid as EventSnapshot describes it.
  void restore(const EventSnapshot::Delivered& entry);
  // Adds all records, or only those that have changed since note_written.
  void save(EventSnapshot& out, bool all) const;
  void touch(const NodeId& origin);  // the origin's record must be written again
  void note_written() noexcept { unwritten_.clear(); }
  bool is_unwritten() const noexcept { return !unwritten_.empty(); }

  std::size_t origins() const noexcept { return origins_.size(); }  // at most EventSnapshot::kOriginsMost
  std::size_t ranges() const noexcept { return ranges_; }           // at most EventSnapshot::kRangesMost

 private:
  static constexpr Duration kPruneEvery = 1min;

  struct Range : EventRange {
    Instant touched;  // its last delivery, or the start of this process
  };
  using Ranges = std::vector<Range>;
  using Origins = std::map<NodeId, Ranges>;

  void prune(const NodeId& origin, Ranges& ranges);
  void merge_lowest(Ranges& ranges, std::size_t count);
  void enforce_bounds();
  Origins::iterator erase(Origins::iterator at);

  Needs s_;
  Origins origins_;  // no entry is empty
  std::set<NodeId> unwritten_;
  std::size_t ranges_ = 0;
  Instant prune_at_;
};

}  // namespace quorumor
