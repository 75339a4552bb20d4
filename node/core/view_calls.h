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
  bool is_confirmed = false;         // `told` is set (services/views/views.h)
  bool in_touch = false;             // with a quorum of the voters, as far as this node's detector knows
  std::size_t voters_reachable = 0;  // this node included
  std::string reason{};              // one line that says why there is no view or no quorum, and what to do
  ViewPtr told{};                    // the view that applications last heard of; `view` may be an unconfirmed one
  bool is_forked = false;            // members hold other views under the same numbers
  // The views count on this node, so the machine that it replaces may stop. Also true if they have not taken it in
  // 30 probe periods, if it is in quarantine, or if the cluster has no views.
  bool is_ready = false;
  bool is_relieved = false;  // after retire_voter: this node may leave
};
ViewStatus view_status(const NodeCore& core);

struct VoterStatus {
  NodeId id{};
  std::string name{};
  bool is_reachable = false;  // and able to vote
};
// Ascending by id; empty without a view.
std::vector<VoterStatus> view_voters(const NodeCore& core);

// Gives up this node's named vote. Unless forced, it fails if no quorum would remain. Without named voters it does
// nothing, because a leave gives up the vote there.
Fallible<std::span<const Output>> retire_voter(NodeCore& core, Instant now, bool is_forced);

// The views that this node has kept, as a file (services/views/chain/view_chain.h); empty if it has none.
ByteVector export_views(const NodeCore& core);

// Applies, stores and spreads an order of the authority (services/views/chain/view_order.h). On error nothing has
// changed.
Fallible<std::span<const Output>> take_view_order(NodeCore& core, Instant now, Bytes order);

}  // namespace quorumor
