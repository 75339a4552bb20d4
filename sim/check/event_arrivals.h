// Observes when events reach each node, and decides whether the manual lets a node skip a missing event. It reads the
// event stores after each call into a core, and never asks the sequencer.
//
// A node may skip an event that it lacks, or whose payload it lacks, once a later event of that origin has been in its
// store for the full wait. It may skip one sooner only if it cannot know of it, and has caught up after its start:
//  * The event is history: it was sent before the node had joined, or before the first claim that the node has seen
//    of that process.
//  * The next event is of a later process, and the former process ended at least kRestartWait ago.
#pragma once

#include "services/events/event_store.h"
#include "sim/cast/watcher.h"

#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumor::sim {

class EventArrivals {
 public:
  using Index = World::Index;
  // The manual's 2 s, in world time, on a clock that is 10 % fast.
  static constexpr Duration kRestartWait = 1800ms;

  // The facts about one reader and one origin at the moment of a delivery.
  struct Moment {
    Instant at{};
    EventPosition waited{};  // the newest event that had waited its full time
    std::optional<Instant> joined_at{};
    EventPosition history_end{};
    bool has_caught_up = false;
    std::map<EventPosition, bool> stored{};  // skipped events in the reader's store; true if complete
  };

  // Returns the events that the node itself has sent in this call.
  std::vector<EventPosition> on_call(const Stage& stage, Index node);
  void note_delivered(const Stage& stage, Index reader, Index origin, EventPosition event);
  // Call this when a node reports news of a member.
  void note_member(const Stage& stage, Index reader, const NodeId& member);
  void note_sent(const Stage& stage, Index origin, EventPosition event);
  std::optional<Instant> sent_at(Index origin, EventPosition event) const;

  // For a delivery of `next` after `previous`. Requires: `reader` runs.
  Moment moment_of(const Stage& stage, Index reader, Index origin, EventPosition previous, EventPosition next);
  bool may_skip(const Moment& moment, Index origin, EventPosition skipped, EventPosition next) const;

 private:
  struct FromOrigin {
    EventPosition newest{}, waited{}, delivered{};
    EventPosition history_end{};                    // the next event, as the first claim of the listed process names it
    std::multimap<Instant, EventPosition> waits{};  // by their end on the reader's clock

    void note_claim(const Member* origin);
    void end_waits(Instant reading);
  };
  struct Reader {
    std::uint64_t boot = 0;
    std::pair<std::uint64_t, std::size_t> store_version{};
    std::optional<Instant> joined_at{};
    Instant joined_reading{};
    std::map<NodeId, FromOrigin> origins{};
    std::map<Generation, Instant> active_until{};  // the last call before a leave or a crash
  };

  Reader& reader_of(const Stage& stage, Index node);

  std::vector<Reader> readers_;
  std::map<std::pair<Index, EventPosition>, Instant> sent_at_;
};

}  // namespace quorumor::sim
