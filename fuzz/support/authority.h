// The authority that the targets trust: its key is known, so that seeds can hold what it has signed.
#pragma once

#include "crypto/primitives/drbg.h"
#include "crypto/primitives/sign.h"

namespace quorumor::fuzz {

inline const SigningKey& authority() {
  static const SigningKey kKey = [] {
    Drbg rng(ByteArray<32>{}, "fuzz authority");
    return SigningKey::generate(rng);
  }();
  return kKey;
}

}  // namespace quorumor::fuzz
