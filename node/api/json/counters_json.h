// The core's counters, as the object "counters" of the status.
#pragma once

#include "membership/parts/stats.h"
#include "node/io/driver_counters.h"

#include <boost/json/object.hpp>

namespace quorumor {

boost::json::object counters_json(const Counters& c);
boost::json::object counters_json(const DriverCounters& c, boost::json::object out);
boost::json::object counters_json(const HandlerCounters& c);

}  // namespace quorumor
