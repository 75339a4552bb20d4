// A box of crypto/identity/passphrase.h at the least cost. The target `files` derives the key of this box once, and
// tries the key on every input with the same salt: Argon2id for each input would take all the time.
#pragma once

#include "crypto/identity/passphrase.h"
#include "crypto/primitives/drbg.h"

namespace quorumor::fuzz {

inline constexpr std::string_view kBoxContent = "content", kBoxPassphrase = "secret", kBoxPurpose = "quorumor fuzz";
inline constexpr PassphraseCost kBoxCost{1, 8};

inline ByteVector sealed_box() {
  Drbg rng(ByteArray<32>{}, "fuzz box");
  return seal_with_passphrase(as_bytes(kBoxContent), as_bytes(kBoxPassphrase), kBoxPurpose, rng, kBoxCost).value();
}

}  // namespace quorumor::fuzz
