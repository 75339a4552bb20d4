// The running node, as the node's own operations see it during one request.
#pragma once

#include "node/api/runtime_admin.h"
#include "services/operations/route_of.h"

namespace quorumor {

class NodeContext final : public RouteContext {
 public:
  explicit NodeContext(RuntimeAdmin& of) : admin(of), runtime(of.runtime()), core(runtime.core()) {}

  const Services& services() const override { return core.services(); }
  const std::string& label() const override { return runtime.label(); }
  Instant now() const override { return runtime.now(); }
  WallTime wall_now() const override { return runtime.wall_now(); }
  Stats stats() const override { return core.stats(); }
  void for_each_member(const std::function<void(const MemberView&)>& visit) const override {
    core.for_each_member(visit);
  }
  // Fails unless this release and its OpenSSL support the features. `needed_by` is the subject of the message.
  Fallible<void> check_features(std::string_view needed_by, Features features) const override {
    return check_supported(needed_by, features);
  }
  Fallible<Named> find_member(const std::string& member) const override;
  Fallible<void> begin(AnyOperation operation, Sink sink) const override {
    return runtime.begin(std::move(operation), std::move(sink));
  }
  // Like `begin`, for an operation with several results. `write` turns each result into lines of the answer.
  Fallible<void> stream(AnyOperation operation, const std::shared_ptr<LineQueue>& lines,
                        LineWriter write) const override;
  // Calls `watcher` with each later event, until the client stops reading `lines`.
  void watch(const std::shared_ptr<LineQueue>& lines, Watcher watcher) const override {
    admin.watch(lines, std::move(watcher));
  }
  // The member with this name or id. Fails with `not_found` if there is none, or several live ones.
  Fallible<Explanation> explain(const std::string& member) const;

  RuntimeAdmin& admin;
  Runtime& runtime;
  const NodeCore& core;
};

template <class... Operations>
std::vector<ServiceRoute> node_routes() {
  return {route_of<Operations, NodeContext>()...};
}
std::vector<ServiceRoute> reading_routes();   // readings.cpp
std::vector<ServiceRoute> probe_routes();     // readings.cpp; only these exist on the port of --http
std::vector<ServiceRoute> changing_routes();  // operations.cpp
// Those, and the routes of services.
std::span<const ServiceRoute> all_routes();

}  // namespace quorumor
