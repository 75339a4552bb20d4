// The [[health_check]] tables of the agent's configuration file (agent/health/health_check.h). Flags cannot set them.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

inline constexpr std::string_view kHealthCheckTable = "health_check";

// Reads the entries of these tables, and skips all others.
std::vector<HealthCheck> read_health_checks(const std::vector<GivenSetting>& file, Problems& problems);
// As TOML tables, which read back to the same checks.
std::string health_checks_text(const std::vector<HealthCheck>& checks);

}  // namespace quorumor
