// `quorumor lead`: runs a command only while this node holds the leader's lease.
#pragma once

#include "cli/common/commands.h"

namespace quorumor {

void add_lead_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
