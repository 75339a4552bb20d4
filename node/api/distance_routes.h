// The routes for round trips between members.
#pragma once

#include "node/api/admin_command.h"

#include <vector>

namespace quorumor::route {

std::vector<AdminCommand> distance_commands();

}  // namespace quorumor::route
