// Where one node stands in the agreed views. views.h defines the terms.
#pragma once

#include "services/views/chain/view.h"

namespace quorumor {

struct ViewStatus {
  NodeId self{};
  bool is_on = false;      // the cluster has views
  ViewPtr view{};          // null until this node has one
  bool is_member = false;  // this node is in the view
  bool is_voter = false;
  bool is_confirmed = false;         // voters have confirmed a view to this process, so `told` is set
  bool in_touch = false;             // with a quorum of the voters, as far as this node's detector knows
  std::size_t voters_reachable = 0;  // this node included
  std::string reason{};              // one line that says why there is no view or no quorum, and what to do
  ViewPtr told{};                    // the view that applications last heard of; `view` may be an unconfirmed one
  bool is_forked = false;            // members hold other views under the same numbers
  // This node is in a confirmed view, so a rolling replacement may stop the machine that it replaces. So that nobody
  // waits for ever, this is also true 30 probe periods after the join, in quarantine, and in a cluster without views.
  bool is_ready = false;
  bool is_relieved = false;  // after RetireVote: this node's vote has ended, so it may leave for good
};

}  // namespace quorumor
