// Switches on fast crypto (sim/memo/memo.h) for a class that has a world.
#pragma once

#include "sim/memo/memo.h"

namespace quorumor::fuzz {

// Declare it before the world. Otherwise the world's keys enter the memos only in a target's second run.
struct FastCrypto {
  FastCrypto() { sim::set_fast_crypto(true); }
};

}  // namespace quorumor::fuzz
