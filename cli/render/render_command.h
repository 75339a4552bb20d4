// `render`: keeps a file current from the members.
#pragma once

#include "cli/common/commands.h"

namespace quorumor {

void add_render_command(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
