// Explains a join into the wrong pool. Pools share no key, so the other side cannot open the hello, and neither side
// learns anything of the other. Only the agent's own pools can tell whose address it was.
#pragma once

#include "agent/pool_node.h"

#include <memory>
#include <vector>

namespace quorumor {

// The line for an event of `joining`, one of `all`. Empty unless a seed belongs to another cluster.
std::string wrong_pool_line(const Event& event, const PoolNode& joining,
                            const std::vector<std::unique_ptr<PoolNode>>& all);

}  // namespace quorumor
