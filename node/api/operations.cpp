#include "node/api/operations.h"

#include "membership/state/forget_member.h"
#include "node/api/address.h"
#include "node/api/node_context.h"

namespace quorumor {

namespace api {

Fallible<void> JoinSeeds::validate() {
  if (!endpoints) return misuse(std::string(kInfo.form));
  if (endpoints->empty() || endpoints->size() > kJoinEndpointsMax) {
    return misuse("\"endpoints\" must hold 1 to " + std::to_string(kJoinEndpointsMax) + " addresses");
  }
  for (std::string& address : *endpoints) {
    BOOST_OUTCOME_TRY(address, complete_address(address, "endpoint"));
  }
  return success();
}

NoResult JoinSeeds::serve(const NodeContext& c) const {
  c.admin.join(endpoints.value_or(Texts{}));
  return {};
}

EditTags EditTags::of(const TagChanges& changes) {
  TextMap set;
  Texts gone;
  for (const auto& [key, value] : changes) {
    if (value) set[key] = *value;
    if (!value) gone.push_back(key);
  }
  return {set, gone};
}

Fallible<void> EditTags::validate() const {
  if (!set && !delete_) return misuse(std::string(kInfo.form));
  return success();
}

void EditTags::serve(const NodeContext& c, const Respond& respond) const {
  TagChanges changes;
  for (const std::string& key : delete_.value_or(Texts{})) changes[key] = std::nullopt;
  for (const auto& [key, value] : set.value_or(TextMap{})) changes[key] = value;
  c.runtime.change_tags(changes, [respond](const Fallible<void>& result) { respond(answer_of(result)); });
}

Fallible<void> Forget::validate() { return read_member_name("name", name); }

Fallible<void> Forget::serve(const NodeContext& c) const {
  return c.runtime.command(/*without_disk=*/"it is forgotten until this node restarts", ForgetMember{name});
}

NoResult LeaveCluster::serve(const NodeContext& c) {
  c.admin.program().leave();
  return {};
}

Fallible<RouteAnswer> LoadCredential::serve(const NodeContext& c) {
  // The runtime adopts the credential on disk. Then the agent or the embedding program is told.
  BOOST_OUTCOME_TRYV(c.runtime.renew());
  c.admin.program().renewed();
  return RouteAnswer{credential_text(c.runtime.credential(), c.wall_now())};
}

Fallible<void> LoadRenewals::serve(const NodeContext& c) { return c.runtime.take_renewals(); }

}  // namespace api

std::vector<ServiceRoute> changing_routes() {
  using namespace api;
  return node_routes<JoinSeeds, LeaveCluster, EditTags, Forget, LoadCredential, LoadRenewals>();
}

}  // namespace quorumor
