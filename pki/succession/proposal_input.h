// What a succession is proposed from: a node's directory, the operator's wishes, and the former authority if it
// survives (docs/protocol/authority.md).
#pragma once

#include "pki/invitations/learning.h"
#include "services/succession/order/succession.h"
#include "services/views/chain/view.h"
#include "wire/features.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

// After a leak, the thief may have chosen all of it but the cluster and `convicted`.
struct NodeReport {
  std::string place;  // for messages
  std::string label;
  Authorities authorities;
  SuccessionPtr succession{};  // the stored order; null if there is none
  NodeEvidence evidence{};
  std::set<PublicKey> convicted{};              // by two contradictory signatures of the key itself
  std::set<PublicKey> convicted_by_draws{};     // a false credential can cause this
  std::map<NodeId, Generation> force_leaves{};  // the highest verified one of each id
  Features features = 0;
  std::optional<ClusterParameters> parameters{};  // of the newest epoch
  ViewPtr view{};
};

struct FormerAuthority {
  std::string place;  // for messages
  Authorities authorities;
  Ledger ledger;
};

struct TermWishes {
  bool is_planned = false;
  std::optional<Root> root{};      // the operator vouches for it
  std::optional<Root> new_root{};  // empty: the root stays
  // Members are given by name or id. An empty list leaves the choice to the rules.
  std::map<std::string, PublicKey> kept{};  // by the name that each shall have
  std::vector<std::string> dropped{}, keymasters{}, first_view{};
  bool has_named_voters = false;  // for `first_view`
  std::optional<Features> features{};

  // What a kept member says of itself, for a node that the thief has made forget it.
  struct Stated {
    NodeId id{};
    std::optional<Digest> draw_tip{};
  };
  std::map<PublicKey, Stated> stated{};
  std::set<NodeId> suspects{};  // of the former authority's LeakReport
};

}  // namespace quorumor
