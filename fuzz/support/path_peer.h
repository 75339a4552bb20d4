// The cluster to which the target `paths` speaks. Its ids are the same in each run, so that seeds can name members.
#pragma once

#include "insider.h"
#include "wire/features.h"

namespace quorumor::fuzz {

inline void form_paths_cluster(sim::World& world) {
  ClusterParameters parameters;
  parameters.features = kProtocol2;
  world.set_parameters(parameters);
  form_insiders_cluster(world);
}

}  // namespace quorumor::fuzz
