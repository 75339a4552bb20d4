// The commands `completion` and `man-pages`, which describe the program that they are added to.
#pragma once

#include "cli/common/commands.h"

namespace quorumor {

void add_manual_commands(CLI::App& app, Chosen& chosen);

}  // namespace quorumor
