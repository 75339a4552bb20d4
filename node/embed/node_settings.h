// Reads NodeOptions::settings and NodeOptions::allow with the code that also reads an agent's configuration file.
#pragma once

#include "base/failure.h"
#include "crypto/keys/protection.h"
#include "membership/parts/settings/config.h"
#include "quorumor/options.h"
#include "services/access/allow_rules.h"

#include <map>
#include <string>

namespace quorumor {

// Checks each value alone. The node checks the relations between values when it starts.
Fallible<void> apply_settings(const std::map<std::string, std::string>& settings, Config& config);
// Reads the settings "minimum.defense", "minimum.beta" and so on, which `apply_settings` skips.
Fallible<void> apply_minimum(const std::map<std::string, std::string>& settings, Minimum& minimum);

AllowRules to_allow_rules(const std::vector<Allow>& rules);  // throws UsageError

}  // namespace quorumor
