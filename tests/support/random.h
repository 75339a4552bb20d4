// Random values that are the same in every run of a test.
#pragma once

#include "base/bytes.h"
#include "crypto/primitives/drbg.h"

#include <string_view>

namespace quorumor::test {

// A generator whose stream the label fixes.
inline Drbg test_rng(std::string_view label) {
  static constexpr ByteArray<32> kSeed{};
  return Drbg(kSeed, label);
}

inline ByteVector random_bytes(Rng& rng, std::size_t size) {
  ByteVector out(size);
  rng.fill(out);
  return out;
}

}  // namespace quorumor::test
