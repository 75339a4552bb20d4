// What agreed views report to operators: notices, gauges and a section of the status.
#pragma once

#include "services/operations/interface.h"

namespace quorumor {

// The whole interface but for the routes, which views_interface adds (operations.h).
ServiceInterface view_reports();

}  // namespace quorumor
