// What the target `federation` and its seeds share about terms.
#pragma once

#include "sim/world/world.h"
#include "support/term_cast.h"

namespace quorumor::fuzz {

inline const test::RootKeys& root_keys() {
  static const test::RootKeys kKeys("root");
  return kKeys;
}

// The world of the node that is shown orders on a stream.
inline std::unique_ptr<sim::World> make_term_world() { return std::make_unique<sim::World>(1, sim::kChainLinksShort); }

}  // namespace quorumor::fuzz
