// Writes a scenario of the swarm as a TOML file, so that its run outlasts changes of the swarm's draws.
#pragma once

#include "sim/scenario/scenario.h"

#include <string>

namespace quorumor::sim {

// Covers the keys that the swarm draws, and omits default values. The file has no `name`.
std::string write_scenario(const Scenario& scenario);

}  // namespace quorumor::sim
