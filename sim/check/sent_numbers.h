// The sequence numbers that each member has used, and when. It reads the cores, so it also knows the queries and the
// reserved events that the runner has not sent.
#pragma once

#include "services/events/event_store.h"
#include "sim/cast/watcher.h"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace quorumor::sim {

class SentNumbers {
 public:
  using Times = std::map<EventPosition, Instant>;

  // Returns the positions that the node has used in this call.
  std::vector<EventPosition> on_call(const Stage& stage, World::Index node);
  void add(const Stage& stage, World::Index origin, EventPosition event);
  const Times& of(World::Index origin) const;
  std::optional<Instant> sent_at(World::Index origin, EventPosition event) const;

 private:
  std::map<World::Index, Times> times_;
  std::vector<std::pair<std::uint64_t, Sequence>> next_;  // of each machine: its boot, and its next sequence
};

}  // namespace quorumor::sim
