// Completes the commands that a message suggests between backticks, so that they work as printed.
//
// Most messages come from code that does not know how the operator reached it. So a message may leave out a required
// --dir, --authority or --out, and gets the directories of the running command here, or else a placeholder. A command
// without arguments that needs more than the two directories is only a name, and stays as it is.
#pragma once

#include "cli/common/cli11.h"

#include <string>
#include <string_view>

namespace quorumor {

// Notes what each command requires, and the directories of the one that was chosen. Call it after the parse.
void learn_suggestions(const CLI::App& app);
// Changes nothing before `learn_suggestions`.
std::string complete_suggestions(std::string_view message);

// " --passphrase-file FILE" if the running command got that option for the authority's key; otherwise empty.
// `complete_suggestions` adds it to the authority's commands that take it.
std::string authority_passphrase_option();

}  // namespace quorumor
