// Members' network coordinates, for interfaces whose clients compute distances themselves.
#pragma once

#include "node/core/core.h"
#include "services/coordinates/position.h"

namespace quorumor {

// The member may be this node. Empty if this node lacks the coordinate, or if it has not settled yet.
std::optional<Position> position_of(const NodeCore& core, const NodeId& id);

}  // namespace quorumor
