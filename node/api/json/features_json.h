// The admin API's side of cluster features (wire/features.h): their JSON form, and the check before a feature order is
// published.
#pragma once

#include "base/failure.h"
#include "node/core/core.h"

#include <boost/json/object.hpp>

namespace quorumor {

// Adds "protocol", "release" and "features" to a member's object.
void add_version(boost::json::object& member, const MemberView& view);
// Adds "protocol" to the status, and the counters of skipped content to its "counters". Requires: it has those.
void add_protocol(boost::json::object& status, const Stats& stats);

}  // namespace quorumor
