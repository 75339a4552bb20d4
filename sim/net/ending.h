// What the other machines notice when a node ends.
#pragma once

#include <cstdint>

namespace quorumor::sim {

enum class Ending : std::uint8_t {
  container,  // its connections close, and its address goes with it: dials fail, and nothing is refused
  process,    // its connections close, and its machine refuses dials and datagrams
  machine     // nothing: all packets are lost until it starts again
};

}  // namespace quorumor::sim
