// The file format of an Ed25519 seed (a node's identity or an authority's key): magic 6 | seed 32 | BLAKE2b-256
// checksum. The magic and the checksum's domain differ, so that one kind is not mistaken for the other.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"

#include <optional>

namespace quorumor {

struct SeedLayout {
  std::string_view magic;   // 6 characters
  std::string_view domain;  // of the checksum
};
inline constexpr std::size_t kSeedFileBytes = 6 + 32 + 32;

WipedBytes encode_seed(const SeedLayout& layout, const SigningKey& key);
// Empty if the bytes are not exactly such an encoding.
std::optional<SigningKey> decode_seed(const SeedLayout& layout, Bytes bytes);

}  // namespace quorumor
