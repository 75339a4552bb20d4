// The budgets of connections that carry calls, or frames for members without UDP (docs/protocol/wire.md).
#pragma once

#include <cstddef>

namespace quorumor {

// How many connections for frames a node may have, in addition to `streams_max` other connections.
constexpr std::size_t frame_streams_max(std::size_t streams_max) noexcept { return 4 * streams_max; }
// How many connections for calls a node may dial. It may accept as many.
constexpr std::size_t call_streams_max(std::size_t streams_max) noexcept { return 4 * streams_max; }
// All connections beyond `streams_max`.
constexpr std::size_t further_streams_max(std::size_t streams_max) noexcept {
  return frame_streams_max(streams_max) + 2 * call_streams_max(streams_max);
}

}  // namespace quorumor
