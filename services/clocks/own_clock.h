// Detects a wrong clock on this machine. If a node's own credential is not valid by its own clock, the clock is most
// often years off. The refusals that the node receives ("expired", "not valid yet") blame the credential instead.
#pragma once

#include "membership/parts/needs.h"

namespace quorumor {

// One sentence with both times; empty if the clock is within this node's credential's validity.
std::optional<std::string> doubt_of_own_clock(const Needs<ReadsClock, ReadsSelf>& state);

}  // namespace quorumor
