// The operations that change the node as a whole (services/operations/operation.h). They need the runtime, the node's
// directory or the program around the core, so they get a NodeContext. Those that only read are in readings.h.
#pragma once

#include "node/api/json/objects.h"
#include "node/io/runtime/own_tags.h"
#include "services/operations/request_text.h"

namespace quorumor {

class NodeContext;

inline constexpr std::size_t kJoinEndpointsMax = 16;

namespace api {

// 1 to kJoinEndpointsMax addresses. Ports may be left out.
struct JoinSeeds {
  QUORUMOR_FIELDS(JoinSeeds, (Omittable<Texts>, endpoints));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/join",
      .text =
          R"(Adds addresses to join through. Body: `{"endpoints": ["HOST:PORT"]}`. The results appear under `seeds` )"
          R"(in the status.)",
      .status = 202,
      .form = R"("endpoints" must be an array of "HOST:PORT", and no other key is known)"};

  Fallible<void> validate();
  NoResult serve(const NodeContext& c) const;
};

struct EditTags {
  QUORUMOR_FIELDS(EditTags, (Omittable<TextMap>, set), (Omittable<Texts>, delete_));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/tags",
      .text =
          R"(Changes this node's tags. Body: `{"set": {"role": "web"}, "delete": ["old"]}`. Both keys are optional.)",
      .status = 202,
      .wait = OperationInfo::Wait::disk,
      .form = R"(the body must be {"set": {"KEY": "VALUE", ...}, "delete": ["KEY", ...]}, or one of the two)"};

  static EditTags of(const TagChanges& changes);
  Fallible<void> validate() const;
  void serve(const NodeContext& c, const Respond& respond) const;
};

struct Forget {
  QUORUMOR_FIELDS(Forget, (Text, name));
  using Result = NoResult;
  static constexpr OperationInfo kInfo{
      .method = "POST",
      .path = "/v1/forget",
      .has_query = true,
      .text = "Removes the member `?name=NAME` from this node's list, unless it is alive. No body.",
      .not_found_status = 409};

  Fallible<void> validate();
  Fallible<void> serve(const NodeContext& c) const;
};

struct LeaveCluster {
  using Result = NoResult;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/leave",
                                       .text = "Leaves the cluster and stops the agent. No body.",
                                       .status = 202};

  static NoResult serve(const NodeContext& c);
};

struct LoadCredential {
  using Result = Renewed;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/renew",
                                       .text = "Loads and describes the node directory's new credential. No body."};

  static Fallible<RouteAnswer> serve(const NodeContext& c);
};

struct LoadRenewals {
  using Result = NoResult;
  static constexpr OperationInfo kInfo{.method = "POST",
                                       .path = "/v1/renewals",
                                       .text = "Spreads the renewals in the node's directory. No body.",
                                       .status = 202};

  static Fallible<void> serve(const NodeContext& c);
};

}  // namespace api
}  // namespace quorumor
