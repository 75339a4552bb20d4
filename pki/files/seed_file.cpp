#include "pki/files/seed_file.h"

#include "crypto/primitives/container.h"

namespace quorumor {

WipedBytes encode_seed(const SeedLayout& layout, const SigningKey& key) {
  WipedBytes out{ByteVector(kSeedFileBytes)};
  const auto seed = key.seed();
  ContainerWriter w(out.view(), layout.magic);
  w.raw(seed.bytes());
  w.close(layout.domain);
  return out;
}

std::optional<SigningKey> decode_seed(const SeedLayout& layout, Bytes bytes) {
  ContainerReader r(bytes, layout.domain);
  const Bytes seed = r.raw(32);
  if (!r.finish() || r.magic() != layout.magic) return std::nullopt;
  return SigningKey::from_seed(seed.first<32>());
}

}  // namespace quorumor
