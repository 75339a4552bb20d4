#include "node/io/store/generation_file.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"

namespace quorumor {
namespace {

constexpr std::string_view kGenerationDomain = "quorumor generation";

}  // namespace

ByteArray<kGenerationBytes> encode_generation(Generation generation) noexcept {
  ByteArray<kGenerationBytes> out;
  ContainerWriter w(out, kGenerationMagic);
  w.u64(generation.value);
  w.close(kGenerationDomain);
  return out;
}

std::optional<Generation> decode_generation(Bytes bytes) noexcept {
  ContainerReader r(bytes, kGenerationDomain);
  const Generation out{r.u64()};
  if (!r.finish() || r.magic() != kGenerationMagic) return std::nullopt;
  return out;
}

}  // namespace quorumor
