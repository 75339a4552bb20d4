// The [[forward]] and [[accept]] tables of the configuration file (docs/guide/sites.md). Flags cannot set them.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

inline constexpr std::string_view kForwardTable = "forward", kAcceptTable = "accept";

// Sets `forwards` and `accepted`. It does not check that the named pools exist.
void read_federation(const std::vector<GivenSetting>& file, AgentSettings& out, Problems& problems);
// One warning for each [[accept]] of a gateway that lacks `root` while another has it. Without the root, the gateway
// cannot tell that pool's orders from those of a thief of its authority's key, and may relay only the thief's.
std::vector<std::string> missing_root_warnings(const AgentSettings& settings);
// As TOML tables, which read back to the same settings.
std::string federation_text(const AgentSettings& settings);

}  // namespace quorumor
