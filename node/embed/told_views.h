// Converts agreed views into the embedding library's types. `self` is this node's id.
#pragma once

#include "quorumor/node.h"
#include "services/lease/operations.h"
#include "services/views/operations.h"

namespace quorumor {

ViewInfo to_view(const AgreedView& view, const NodeId& self);
std::optional<LeaderInfo> to_leader(const AgreedView& view, const NodeId& self, const AmongOptions& among);
OwnersInfo to_owners(const AgreedView& view, const NodeId& self, const std::string& key, std::size_t replicas,
                     const AmongOptions& among);
QuorumInfo to_quorum(const ViewStatus& status);
// `asked_at`: the boot time just before the request.
LeaseInfo to_lease(const AskLease::Result& result, Duration asked_at);

}  // namespace quorumor
