// Built-in scenarios (sim/scenarios/*.toml), and scenarios from files.
#pragma once

#include "base/failure.h"
#include "sim/scenario/scenario_file.h"

#include <span>
#include <string>
#include <string_view>

namespace quorumor::sim {

struct BuiltIn {
  std::string_view name;  // "crash", "attacks/false-accuser"
  std::string_view text;
};
std::span<const BuiltIn> built_in_scenarios() noexcept;  // by name

struct Loaded {
  std::string name;  // for messages
  std::string text;
};
// `what` is a file or the name of a built-in scenario. A failure says how to list the built-in ones.
Fallible<Loaded> load_scenario(const std::string& what);
// Parses and checks a scenario, behaviours included; one without a name gets that of its file. A failure has all
// problems, one per line.
Fallible<Scenario> read_scenario(const Loaded& loaded, const std::vector<Override>& overrides);
Fallible<std::vector<Override>> read_overrides(const std::vector<std::string>& words);

}  // namespace quorumor::sim
