// `quorumor dashboard`: serves a read-only web page about a running agent.
#pragma once

#include "cli/common/commands.h"

namespace quorumor {

void add_dashboard_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
