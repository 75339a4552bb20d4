// The routes for agreed views: the view, its leader, the owners of a key, the chain, and the authority's order.
#pragma once

#include "node/api/admin_command.h"

#include <vector>

namespace quorumor::route {

std::vector<AdminCommand> view_commands();

}  // namespace quorumor::route
