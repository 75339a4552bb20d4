// Settings from environment variables: QUORUMOR_ and the key in capitals, after its table's name if it has one
// (QUORUMOR_JOIN, QUORUMOR_BOOTSTRAP_BETA). A variable overrides the file, and a flag overrides the variable.
//  * A value may be written as in the file, or bare. Commas or spaces separate a bare list. The setting's own parser
//    judges the value, so a variable accepts what the file accepts.
//  * An empty variable counts as unset, because templates leave them behind.
//  * A variable that names no setting is ignored: Kubernetes injects QUORUMOR_PORT and QUORUMOR_SERVICE_HOST for a
//    service called quorumor, and handlers get QUORUMOR_EVENT. One that resembles a setting causes a warning.
#pragma once

#include "agent/config_file.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

inline constexpr std::string_view kVariablePrefix = "QUORUMOR_";

std::string variable_name(std::string_view table, std::string_view key);
// This process's variables, each as NAME=VALUE.
std::vector<std::string> process_environment();
// For resolve_settings. QUORUMOR_TAGS holds KEY=VALUE pairs, separated by commas.
Result<std::vector<GivenSetting>, Problems> read_variables(const std::vector<std::string>& environment);
// One line for each ignored variable that was probably meant as a setting. Never quotes a value.
std::vector<std::string> misspelt_variables(const std::vector<std::string>& environment);
// Removes the variables of all settings from this process. Requires: no other thread runs.
void unset_setting_variables();

}  // namespace quorumor
