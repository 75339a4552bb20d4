// The [[allow]] tables of the agent's configuration file (services/access/allow_rules.h). Flags cannot set them.
#pragma once

#include "agent/config_file.h"
#include "services/access/allow_rules.h"

namespace quorumor {

inline constexpr std::string_view kAllowTable = "allow";

// Reads the entries of these tables, and skips all others. A rule that can never apply is a problem.
AllowRules read_allow_rules(const std::vector<GivenSetting>& file, Problems& problems);
// As TOML tables, which read back to the same rules.
std::string allow_rules_text(const AllowRules& rules);
// With several pools: one line for each rule with a term that names no pool, and so admits members of all.
std::vector<std::string> missing_pool_warnings(const AgentSettings& settings);
// One line for each entry of a rule that an earlier rule hides, each pattern in the wrong syntax, and each ignored
// file.
std::vector<std::string> ineffective_rule_warnings(const AgentSettings& settings);
// Both of those, and one line for each unknown pool, and for each handler for checks that no rule covers.
std::vector<std::string> advise_on_rules(const AgentSettings& settings);

}  // namespace quorumor
