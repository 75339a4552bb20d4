// Draws a whole scenario from a seed: cluster, network, faults and adversaries, all within the bounds for which safety
// is promised (docs/guide/security.md), then the healing and the liveness check. Settings that are not drawn have their
// defaults.
// A new draw changes what seeds mean.
#pragma once

#include "sim/scenario/scenario.h"

namespace quorumor::sim {

inline constexpr std::size_t kSwarmNodesDefault = 24;

struct SwarmOptions {
  std::size_t nodes_most = kSwarmNodesDefault;  // at least 4
  Duration duration_most = std::chrono::seconds(120);
  bool views = false;       // every seed has agreed views, and attacks on them
  bool operations = false;  // an operator changes the fleet; `views` and `duration_most` do not apply
};
Scenario swarm_scenario(std::uint64_t seed, const SwarmOptions& options = {});
// A short description for a line of a list: "n=9 lan, 12% loss, 1 liar (victim-accuser), crash x2, pause".
std::string describe(const Scenario& scenario);

}  // namespace quorumor::sim
