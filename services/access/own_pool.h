// Lets a term such as `dc1/role:ops` match the direct members of the cluster dc1. One set of [[allow]] rules serves all
// pools of a gateway, so each node removes the names of its own cluster from the terms. In the configuration, a
// [[pool]] is a cluster that the agent is a member of, and an [[accept]] is one whose forwarded events it takes.
#pragma once

#include "crypto/identity/cluster.h"
#include "services/access/allow_rules.h"

#include <map>
#include <span>
#include <string>
#include <vector>

namespace quorumor {

// A service option: the names that the configuration gives to clusters.
struct PoolNames {
  std::string own{};                            // of this node's [[pool]]; empty without pools
  std::map<std::string, ClusterId> accepted{};  // of each [[accept]]
};

// The names that mean `cluster`: that of its [[accept]], and that of its [[pool]], unless an [[accept]] gives the
// latter to another cluster.
std::vector<std::string> own_pool_names(const ClusterId& cluster, const PoolNames& names);
AllowRules without_pool_names(const AllowRules& rules, std::span<const std::string> names);

}  // namespace quorumor
