// The budget of connections that carry frames for members without UDP (docs/protocol/channels.md).
#pragma once

#include <cstddef>

namespace quorumor {

// How many of them a node may have, in addition to `streams_max` other connections.
constexpr std::size_t frame_streams_max(std::size_t streams_max) noexcept { return 4 * streams_max; }

}  // namespace quorumor
