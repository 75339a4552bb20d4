// The core's calls for federation.
#pragma once

#include "base/function_ref.h"
#include "node/core/core.h"
#include "services/federation/site_view.h"

namespace quorumor {

class Federation;

// This node's own pool, then each pool that it accepts.
std::vector<SiteView> site_views(const NodeCore& core);
// The counts of this node's own member list.
SiteView::Report own_site_report(const NodeCore& core);
// The forwarded events and queries that were dropped because this node does not accept their pool.
std::uint64_t unaccepted_events(const NodeCore& core);

// Runs a gateway's step (services/federation/forwarder.h) as one call of the core.
std::span<const Output> with_federation(NodeCore& core, Instant now, FunctionRef<void(Federation&)> step);

}  // namespace quorumor
