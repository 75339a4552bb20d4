// Loads settings from a file, the environment and flags, and prints problems to stderr.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

// If `file` is empty, only the variables and flags are used.
Result<EffectiveSettings, Problems> load_settings(const std::string& file, const std::vector<GivenSetting>& flags);
// Prints one line per problem, as report() does; returns 2 (usage error).
int report_all(const Problems& problems);

}  // namespace quorumor
