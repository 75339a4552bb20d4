// The reasons that keep a node from acting on a quorum.
#pragma once

#include <cstdint>

namespace quorumor {

// Why a node may not act on a quorum, for a death or for a quorum event. In each case its member list may be
// incomplete, so it could count the wrong members as observers. Transitions::hindrance decides.
enum class Hindrance : std::uint8_t {
  none,
  not_joined,
  too_few_heard,  // it has heard too few of the members that the census states (membership/parts/peers/census.h)
  table_full,     // this node ranks other observers than the others do
  too_few_syncs   // its list comes from too few members, which could all lie
};

}  // namespace quorumor
