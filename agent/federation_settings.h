// The [[forward]] and [[accept]] tables of the configuration file (docs/SITES.md). Flags cannot set them.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

inline constexpr std::string_view kForwardTable = "forward", kAcceptTable = "accept";

// Sets `forwards` and `accepted`. It does not check that the named pools exist.
void read_federation(const std::vector<GivenSetting>& file, AgentSettings& out, Problems& problems);
// As TOML tables, which read back to the same settings.
std::string federation_text(const AgentSettings& settings);

}  // namespace quorumor
