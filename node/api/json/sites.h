// The answer of GET /v1/sites.
#pragma once

#include "node/api/json/objects.h"

namespace quorumor::api {

QUORUMOR_JSON_OBJECT(SiteGateway, (Text, name), (Text, id), (Count, live), (Count, failed), (Integer, age_ms));
// `live` and `failed` are this node's own counts for its own pool. For another pool they are those of the report with
// the median of `live`, and null without a report. `disagree` is true if the gateways' counts differ.
QUORUMOR_JSON_OBJECT(Site, (Text, name), (Text, cluster), (bool, own), (optional<Count>, live),
                     (optional<Count>, failed), (bool, disagree), (vector<SiteGateway>, gateways));
// `unaccepted`: forwarded events and queries of pools that this node does not accept, since its start.
QUORUMOR_JSON_OBJECT(Sites, (vector<Site>, sites), (std::uint64_t, unaccepted));

}  // namespace quorumor::api
