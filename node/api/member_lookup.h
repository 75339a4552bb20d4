// Finds the member that an operator or a program means.
#pragma once

#include "node/core/core.h"

namespace quorumor {

// The member with this id, or the holder of this name (membership/parts/names.h). Fails if there is none, or if several
// members hold the name.
Fallible<NodeId> find_member_id(const NodeCore& core, const std::string& member);

}  // namespace quorumor
