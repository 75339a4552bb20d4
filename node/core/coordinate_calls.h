// Round trips between members, as one node sees them (docs/protocol/coordinates.md). No call sends anything.
#pragma once

#include "node/core/core.h"

namespace quorumor {

// The distance between two members' coordinates. Either member may be this node. Empty if this node lacks one of the
// coordinates, or if its owner reports that it has not settled yet.
std::optional<Duration> estimate_round_trip(const NodeCore& core, const NodeId& a, const NodeId& b);

struct RoundTripFigure {
  Duration time{};
  bool is_measured = false;  // by this node's own probes; otherwise it is an estimate
};

// The best figure that this node has for a pair: its own measurement if it is one of the two, otherwise the estimate.
// A member is at a measured distance of 0 from itself. Empty if one of the two is dead, has left or is evicted.
std::optional<RoundTripFigure> round_trip_between(const NodeCore& core, const NodeId& a, const NodeId& b);

struct Distance {
  NodeId id{};
  std::string name{};
  std::optional<RoundTripFigure> round_trip{};
};

// All listed members: `from` first, then by their distance from it, then those without a figure. Ties go by name.
std::vector<Distance> distances_from(const NodeCore& core, const NodeId& from);

}  // namespace quorumor
