// The mutator of the target `liar`. It takes new lies from the scene's honest transcript, which it records once for
// each process. So it can change everything that the liar's core sends today, also if no seed holds that message.
#pragma once

#include "base/bytes.h"

namespace quorumor::fuzz {

// A Target::Mutate.
std::size_t mutate_lies(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed);

}  // namespace quorumor::fuzz
