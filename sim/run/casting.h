// Resolves Picks to the members of a world, with the caller's generator.
#pragma once

#include "crypto/primitives/drbg.h"
#include "sim/cast/cast.h"
#include "sim/scenario/scenario.h"
#include "sim/world/world.h"

#include <vector>

namespace quorumor::sim {

enum class Eligible : std::uint8_t {
  running,  // honest, and their process runs
  stopped,  // honest, and their process does not run: for restarts
  any       // honest or not, running or not: for targets of adversaries
};

// Ascending, without repetition. Named members are always taken; `all`, shares and numbers apply to the eligible ones.
// A share is rounded down. If fewer are eligible than asked for: all of them.
std::vector<World::Index> pick(const Picks& picks, World& world, const Cast& cast, Eligible eligible, Drbg& rng);

}  // namespace quorumor::sim
