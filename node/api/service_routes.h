// The rows of the admin API that services declare (services/operations/interface.h).
#pragma once

#include "node/api/admin_command.h"

namespace quorumor::route {

std::vector<AdminCommand> service_commands();

}  // namespace quorumor::route
