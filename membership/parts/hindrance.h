// Why a node may not act on a quorum, be it for a death or for a quorum event. Transitions::hindrance decides.
#pragma once

#include <cstdint>

namespace quorumor {

enum class Hindrance : std::uint8_t {
  none,
  not_joined,
  too_few_heard,  // for the census (membership/parts/census.h)
  table_full,     // this node ranks other observers than the others do
  too_few_syncs
};

}  // namespace quorumor
