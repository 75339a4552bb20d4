// The rules that keep a planned order from undoing recent changes, such as an eviction or a new member. They are pure
// functions, for the commands and the simulator. ../terms.h defines the terms.
//
// The order restores the cluster as it was at the proposal, and signing it takes days (docs/protocol/authority.md).
#pragma once

#include "services/succession/order/succession.h"
#include "services/views/chain/view.h"
#include "wire/features.h"

#include <functional>
#include <map>
#include <set>

namespace quorumor {

// Builds the new term's first agreed view, in `era`: `held` without the members for which `staying` returns null. It
// keeps the members' order of entry (`rank`) and the seed from which voters are drawn, so leaders and voters stay the
// same. It tolerates as many liars, unless members that could vote have gone. Returns null if no voter would be a
// member.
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
  std::vector<NodeId> readmitted{};      // listed, but evicted by now
  std::vector<NodeId> cut_off{};         // running, but not listed
  std::vector<NodeId> expired{};         // listed with a credential that has expired
  std::vector<NodeId> changed{};         // renewed with other roles, another zone or another key
  std::vector<NodeId> changed_voters{};  // may vote in the present view or in the order's, but not in both
  std::vector<NodeId> missing_voters{};  // stopped voters, if the order's view has no quorum without them
  Features lost_features = 0;            // switched on now, but not in the order
  friend bool operator==(const OrderConflicts&, const OrderConflicts&) = default;
};
OrderConflicts find_conflicts(const Succession& order, const KnownCluster& known, WallTime now);

}  // namespace quorumor
