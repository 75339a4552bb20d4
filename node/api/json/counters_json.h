// The core's counters, as the object "counters" of the status.
#pragma once

#include "membership/parts/stats.h"

#include <boost/json/object.hpp>

namespace quorumor {

boost::json::object counters_json(const Counters& c);

}  // namespace quorumor
