// Decides the parameters of a keymaster's next epoch, before the operator's options: those of the newest epoch, raised
// to this node's minimum, and without the setbacks of revoked keymasters (history.h).
//
// The result is always valid and may follow `present`, so no choice of a thief makes a rotation fail. Therefore:
//  * The minimum interval returns by halving, one step in each rotation.
//  * `path_attacker` excludes a beta above kBetaMaxOnPath. If the two meet, the minimum decides. Otherwise the one that
//    a revoked keymaster has raised gives way. If there is none, `path_attacker` stays or returns, unless another
//    keymaster has raised beta since.
// No other field is ever lowered.
#pragma once

#include "services/keys/protection/history.h"

namespace quorumor {

// Requires: `present` and the minimum are valid.
ClusterParameters restored_parameters(const ClusterParameters& present, std::span<const ParameterChange> changes,
                                      const Protection& minimum);
// True if a revoked keymaster has raised the census, so that the next epoch must not build on it.
bool is_census_tainted(std::span<const ParameterChange> changes) noexcept;

}  // namespace quorumor
