// Tests whether TCP segments of the full size reach a seed, for `doctor` (docs/protocol/paths.md).
#pragma once

#include "base/endpoint.h"

#include <span>

namespace quorumor {

// True if the seed acknowledges small segments, but not large ones. Blocks for up to 8 s.
bool loses_large_segments(const Endpoint& seed, std::span<const Endpoint> bound);

}  // namespace quorumor
