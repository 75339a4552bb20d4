// The time that a cluster runs on after a liar's last message, in which the timers that the messages set can fire.
#pragma once

#include "crypto/primitives/hash.h"
#include "sim/world/world.h"

// Defined in programs that have a fuzzing engine (engine.cpp).
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" [[gnu::weak]] int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);

namespace quorumor::fuzz {

// Idle probes cost several times as much as the messages. So under an engine only one input in eight gets this time,
// chosen by its hash: each mutation of an input draws again. A replay gives it to all.
inline void run_aftermath(sim::World& world, Bytes input, Duration time) {
  constexpr std::uint64_t kOneIn = 8;
  if (&LLVMFuzzerTestOneInput == nullptr || hash_u64("aftermath", {input}) % kOneIn == 0) world.run_for(time);
}

}  // namespace quorumor::fuzz
