// The swarm's random draws: a generator for each kind of fault, so that one fault does not change another's draws.
#pragma once

#include "crypto/primitives/drbg.h"
#include "sim/scenario/scenario.h"

#include <string>
#include <string_view>

namespace quorumor::sim {

class Draws {
 public:
  // `of`: what is drawn; separates the generators of one seed.
  Draws(std::uint64_t seed, std::string_view of) : rng_(bytes(seed), of) {}
  std::uint64_t below(std::uint64_t n) { return rng_.below(n); }
  std::uint64_t between(std::uint64_t a, std::uint64_t b) { return a + rng_.below(b - a + 1); }  // both included
  bool chance(unsigned percent) { return rng_.below(100) < percent; }
  Duration between(Duration a, Duration b) {
    return a + Duration{static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>((b - a).count()) + 1))};
  }

 private:
  static ByteArray<32> bytes(std::uint64_t seed) {
    ByteArray<32> out{};
    store_le<std::uint64_t>(out.data(), seed);
    return out;
  }
  Drbg rng_;
};

}  // namespace quorumor::sim
