// The operations of federation.
#pragma once

#include "services/operations/fields.h"
#include "services/operations/interface.h"

namespace quorumor {

class Federation;

// This node follows an accepted pool into a new term.
inline constexpr Event::Kind kPoolTermNotice{45};
// An accepted pool is said to have a new authority, and this node lacks the root to verify that.
inline constexpr Event::Kind kPoolAlarm{46};
inline constexpr const char* kPinRootAdvice =
    "run `quorumor decode NODEDIR/succession` on a member of that pool, set root in its [[accept]] here to the value "
    "of "
    "signed_by, and restart this node";

// Runs a gateway's step (forwarder.h) as one call of the core.
struct GatewayStep {
  FunctionRef<void(Federation&)> step;
  void apply(const Services& services) const;
};

namespace api {
QUORUMOR_JSON_OBJECT(SiteGateway, (Text, name), (Text, id), (Count, live), (Count, failed), (Integer, age_ms));
// `live` and `failed` are this node's own counts for its own pool. For another pool they are those of the report with
// the median of `live`, and null without a report. `disagree` is true if the gateways' counts differ. This node
// believes the authority of `term`. `unfollowed_term` is a later one that a gateway has stated within the last hour.
QUORUMOR_JSON_OBJECT(Site, (Text, name), (Text, cluster), (bool, own), (optional<Count>, live),
                     (optional<Count>, failed), (bool, disagree), (vector<SiteGateway>, gateways), (Count, term),
                     (optional<Count>, unfollowed_term));
// `unaccepted`: forwarded events and queries of pools that this node does not accept, since its start.
QUORUMOR_JSON_OBJECT(Sites, (vector<Site>, sites), (std::uint64_t, unaccepted));
}  // namespace api

struct ListSites {
  using Result = api::Sites;
  static constexpr OperationInfo kInfo{
      .method = "GET",
      .path = "/v1/sites",
      .text =
          "Returns `sites`: this pool and each accepted one, with `name`, `own`, the `live` and `failed` members "
          "(null without a report), the report of each of its `gateways`, and whether they `disagree`. "
          "This node believes the authority of `term`; `unfollowed_term` is a later one for which it lacks the root. "
          "`unaccepted` counts the forwarded events of other pools."};

  static Fallible<RouteAnswer> serve(const RouteContext& context);
};

const ServiceInterface& federation_interface();

}  // namespace quorumor
