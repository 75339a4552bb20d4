#include "node/io/store/generation_file.h"

#include "base/assert.h"
#include "base/codec.h"
#include "crypto/primitives/hash.h"

namespace quorumor {
namespace {

constexpr std::string_view kGenerationMagic = "QGENR1";

Digest generation_checksum(Bytes bytes) noexcept { return hash("quorumor generation", {bytes}); }

}  // namespace

ByteArray<kGenerationBytes> encode_generation(Generation generation) noexcept {
  ByteArray<kGenerationBytes> out;
  Writer w(out);
  w.raw(as_bytes(kGenerationMagic));
  w.u64(generation.value);
  w.raw(generation_checksum(w.finish()));
  QUORUMOR_ASSERT(w.finish().size() == out.size());
  return out;
}

std::optional<Generation> decode_generation(Bytes bytes) noexcept {
  Reader r(bytes);
  const bool has_magic = equal(r.raw(kGenerationMagic.size()), as_bytes(kGenerationMagic));
  const Generation out{r.u64()};
  const auto checksum = r.array<32>();
  if (!r.finish() || !has_magic) return std::nullopt;
  if (checksum != generation_checksum(bytes.first(kGenerationBytes - sizeof checksum))) return std::nullopt;
  return out;
}

}  // namespace quorumor
