// Finds the changes of rights that a node has accepted, for the agent's log: new members, changed roles and zones, and
// the authority's orders. It compares the core's credentials and orders with those of its previous call.
//
// * A credential counts when the node first holds it, even if its member ignores it or is not listed.
// * A renewal that changes no right gets no line.
// * During its first join, a node reports only the members with a role. The rest is the cluster's history.
//
// Each line needs a new signature of an authority, or a use of an invitation, so no member can cause a flood of them.
// Memory: one entry for each member, renewal and order that the core holds.
#pragma once

#include "node/core/core.h"
#include "services/operations/notice.h"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

struct RightsLine {
  LogLevel level = LogLevel::info;
  const char* key = "";  // the kind of entry
  std::string text;
  std::string member;  // may be empty
};

class RightsWatch {
 public:
  // What the core has loaded from its directory is no news, except its own credential and the renewals that wait.
  // Requires: the core outlives this object.
  explicit RightsWatch(const NodeCore& core);

  std::vector<RightsLine> take_news();
  // How long to gather changes before the next call, whose cost grows with the cluster.
  Duration pause() const;

 private:
  struct Known {
    Credential credential;
    bool is_held = true;  // by the core, at the present call
  };

  void compare_credential(const NodeId& id, Serial serial, Bytes record, std::vector<RightsLine>& out);
  void compare_orders(std::vector<RightsLine>& out);
  std::string signer_text(SignDomain domain, Bytes record) const;
  std::string admitter_text(const Admitted& admitted) const;
  std::optional<RightsLine> line_of_order(const Rumor& order) const;

  const NodeCore& core_;
  PublicKey authority_;  // of the term to which the serials in `known_` belong
  std::map<NodeId, Known> known_;
  std::set<Signature> orders_;
  std::optional<DigestSum> orders_sum_;  // of the verdicts at the last comparison
  bool is_first_join_ = false;
};

}  // namespace quorumor
