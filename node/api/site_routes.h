// The route that reports the size of each site.
#pragma once

#include "node/api/admin_command.h"

namespace quorumor::route {

std::vector<AdminCommand> site_commands();

}  // namespace quorumor::route
