// The JSON objects of the routes for round trips.
#pragma once

#include "node/api/json/objects.h"

namespace quorumor::api {

// From the member `from` to `member`, whose id is `id`. `round_trip_us` is null if this node has no figure.
QUORUMOR_JSON_OBJECT(MemberDistance, (Text, from), (Text, member), (Text, id), (optional<Integer>, round_trip_us),
                     (bool, measured));
using MemberDistances = vector<MemberDistance>;

}  // namespace quorumor::api
