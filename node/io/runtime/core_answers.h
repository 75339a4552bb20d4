// Converts the core's answers for the runtime: errors to messages for people, and members to addresses.
#pragma once

#include "base/failure.h"
#include "node/core/core.h"

#include <filesystem>

namespace quorumor {

// With `usage` if no node could send that event; else the cause is this node's state.
Failure explain(BroadcastError error, std::size_t payload);
Failure not_our_bundle(const std::filesystem::path& directory);
// The addresses that members advertise, without evicted members, members that left and this node; in no order.
std::vector<Endpoint> member_addresses(const NodeCore& core);

}  // namespace quorumor
