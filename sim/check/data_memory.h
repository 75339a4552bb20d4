// The memory of the services for application data: the broadcast tree, large payloads, direct messages and member
// state. memory_bound.cpp adds it to the rest.
#pragma once

#include "base/function_ref.h"
#include "node/core/parts.h"

namespace quorumor::sim {

std::size_t data_memory_of(const NodeParts& node);        // bytes
std::size_t data_memory_bound_of(const NodeParts& node);  // what the limits allow for the members that it lists
// Calls `check` for each container that has a limit.
void check_data_limits(const NodeParts& node,
                       FunctionRef<void(const char* what, std::size_t held, std::size_t most)> check);

}  // namespace quorumor::sim
