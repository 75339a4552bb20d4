// Shell completion scripts. Each completes subcommands, options and listed choices, and offers file names for any other
// value. The scripts are static: pressing Tab never starts the program or contacts an agent.
#pragma once

#include "cli/manual/command_tree.h"

#include <string>

namespace quorumor {

std::string bash_completion(const CommandInfo& program);
std::string zsh_completion(const CommandInfo& program);
std::string fish_completion(const CommandInfo& program);

}  // namespace quorumor
