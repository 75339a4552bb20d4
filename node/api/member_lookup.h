// Finds the member that an operator or a program means.
#pragma once

#include "node/core/core.h"

namespace quorumor {

// The member with this name or id. Fails if there is none, or if several live members have the name.
Fallible<NodeId> find_member_id(const NodeCore& core, const std::string& member);

}  // namespace quorumor
