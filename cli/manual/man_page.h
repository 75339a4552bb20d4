// The man page of one command, in the format of man(7).
#pragma once

#include "cli/manual/command_tree.h"

#include <string>

namespace quorumor {

// "quorumor-keys-rotate" for `quorumor keys rotate`.
std::string man_page_name(const CommandInfo& command);

// The page has no date, so that a package build is reproducible.
std::string man_page(const CommandInfo& program, const CommandInfo& command);

}  // namespace quorumor
