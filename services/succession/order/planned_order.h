// The rules that keep a planned order from undoing anything: pure functions for the commands and the simulator.
//
// The order restores the cluster as it was at the proposal, and signing it takes days (docs/protocol/proposals.md).
#pragma once

#include "services/succession/order/succession.h"
#include "services/views/chain/view.h"
#include "wire/features.h"

#include <functional>
#include <map>
#include <set>

namespace quorumor {

// The first view of `era`: `held` without the members for which `staying` returns null. It keeps the ranks, the seed
// and f, so leaders and voters stay too. Null if no voter would be a member.
ViewPtr continued_view(const AgreedView& held, std::uint32_t era,
                       const std::function<const Credential*(const NodeId&)>& staying);

// The voters that are not in `running`. Empty if the others are a quorum.
std::vector<NodeId> voters_missing_for_quorum(const AgreedView& view, const std::set<NodeId>& running);

// The cluster as one node knows it.
struct KnownCluster {
  std::map<NodeId, Credential> credentials{};  // the newest of each member
  std::set<NodeId> running{};                  // empty: the node is stopped
  std::set<NodeId> evicted{};
  Features features = 0;
  ViewPtr view{};
};

// Each conflict is a reason to refuse the order.
struct OrderConflicts {
  std::vector<NodeId> readmitted{}, cut_off{}, expired{};
  std::vector<NodeId> changed{};  // in roles, zone or key
  std::vector<NodeId> changed_voters{}, missing_voters{};
  Features lost_features = 0;
  friend bool operator==(const OrderConflicts&, const OrderConflicts&) = default;
};
OrderConflicts find_conflicts(const Succession& order, const KnownCluster& known, WallTime now);

}  // namespace quorumor
