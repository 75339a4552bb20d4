// Cheap questions about member state, for drivers and metrics. They copy no key and no value.
#pragma once

#include "node/core/core.h"

namespace quorumor {

// The progress of this node's changes. Read `accepted` right after NodeCore::change_state. That change is on disk when
// `stored` reaches the value. It has failed if `accepted` falls below the value, which only NodeCore::on_written
// causes.
struct OwnStateVersions {
  std::uint64_t stored = 0;
  std::uint64_t accepted = 0;
};
OwnStateVersions own_state_versions(const NodeCore& core);

// The number of keys that NodeCore::states lists for all members. Takes one step for each member that has a state.
std::size_t count_state_keys(const NodeCore& core);

}  // namespace quorumor
