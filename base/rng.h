// A random number generator, passed as an argument. The core holds two: one whose output may appear on the wire
// (nonces), and one whose output must stay secret (which member to contact next). They are separate streams, so that
// the first reveals nothing about the second (crypto/primitives/drbg.h derives both from one boot seed).
// No std distribution is used anywhere: their results differ between standard libraries, and a trace must not.
#pragma once

#include "base/assert.h"
#include "base/bytes.h"

#include <cstdint>
#include <span>
#include <utility>

namespace quorumor {

class Rng {
 public:
  virtual ~Rng() = default;
  virtual void fill(MutableBytes out) = 0;

  std::uint64_t next_u64() {
    ByteArray<8> raw;
    fill(raw);
    return load_le<std::uint64_t>(raw.data());
  }

  // Uniform in [0, n), without bias (rejection). Requires: n > 0.
  std::uint64_t below(std::uint64_t n) {
    QUORUMOR_ASSERT(n > 0);
    const std::uint64_t unbiased_from = (0 - n) % n;  // 2^64 mod n
    for (;;) {
      const std::uint64_t draw = next_u64();
      if (draw >= unbiased_from) return draw % n;
    }
  }

  // Fisher-Yates.
  template <class T>
  void shuffle(std::span<T> items) {
    for (std::size_t i = items.size(); i > 1; --i) {
      using std::swap;
      swap(items[i - 1], items[static_cast<std::size_t>(below(i))]);
    }
  }
};

}  // namespace quorumor
