// Where one node stands in the agreed views.
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

struct ViewStatus {
  NodeId self{};
  bool is_on = false;      // the cluster has views
  ViewPtr view{};          // null until this node has one
  bool is_member = false;  // this node is in the view
  bool is_voter = false;
  bool is_confirmed = false;         // `told` is set (views.h)
  bool in_touch = false;             // with a quorum of the voters, as far as this node's detector knows
  std::size_t voters_reachable = 0;  // this node included
  std::string reason{};              // one line that says why there is no view or no quorum, and what to do
  ViewPtr told{};                    // the view that applications last heard of; `view` may be an unconfirmed one
  bool is_forked = false;            // members hold other views under the same numbers
  // The views count on this node, so the machine that it replaces may stop. Also true if they have not taken it in
  // 30 probe periods, if it is in quarantine, or if the cluster has no views.
  bool is_ready = false;
  bool is_relieved = false;  // after RetireVote: this node may leave
};

}  // namespace quorumor
