// How many voters must be drawn so that fewer than a third of them lie. committee.cpp has the exact arithmetic.
#pragma once

#include <cstddef>

namespace quorumor {

struct VoterCount {
  std::size_t voters = 1;     // c
  std::size_t tolerated = 0;  // f: the draw has more liars with a probability of at most 10^-9
  friend bool operator==(const VoterCount&, const VoterCount&) = default;
};

// The least c from `least` up with c >= 3f + 1. Requires: 1 <= least <= candidates, and 3 * liars < candidates.
VoterCount smallest_voter_count(std::size_t candidates, std::size_t liars, std::size_t least);

}  // namespace quorumor
