// The core's calls for agreed views.
#pragma once

#include "node/core/core.h"
#include "services/views/chain/view.h"

namespace quorumor {

struct ViewStatus {
  bool is_on = false;      // the cluster has views
  ViewPtr view{};          // null until this node has one
  bool is_member = false;  // this node is in the view
  bool is_voter = false;
  bool is_confirmed = false;         // applications may be told of the view (services/views/views.h)
  bool in_touch = false;             // with a quorum of the voters, as far as this node's detector knows
  std::size_t voters_reachable = 0;  // this node included
  std::string reason{};              // one line that says why there is no view or no quorum, and what to do
};
ViewStatus view_status(const NodeCore& core);

// The views that this node has kept, as a file (services/views/chain/view_chain.h); empty if it has none.
ByteVector export_views(const NodeCore& core);

// Applies, stores and spreads an order of the authority (services/views/chain/view_order.h). On error nothing has
// changed.
Fallible<std::span<const Output>> take_view_order(NodeCore& core, Instant now, Bytes order);

}  // namespace quorumor
