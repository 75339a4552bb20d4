#include "pki/files/sealed_file.h"

#include "crypto/primitives/container.h"

#include <string>

namespace quorumor {
namespace {

constexpr std::string_view kSealedDomain = "quorumor sealed file";

std::string purpose_of(const SealedKind& kind, const ByteArray<32>& bound) {
  return std::string(kind.purpose) + std::string(as_text(bound));
}

}  // namespace

ByteVector seal_file(const SealedKind& kind, const ByteArray<32>& bound, Bytes plain, const PassphraseKey& key,
                     Rng& secret_rng) {
  ByteVector out(kSealedOverhead + plain.size());
  ContainerWriter w(out, kind.magic);
  w.raw(bound);
  w.raw(key.seal(plain, purpose_of(kind, bound), secret_rng));
  w.close(kSealedDomain);
  return out;
}

bool is_sealed_file(const SealedKind& kind, Bytes bytes) noexcept { return as_text(bytes).starts_with(kind.magic); }

std::optional<SealedFile> parse_sealed_file(const SealedKind& kind, Bytes bytes) {
  ContainerReader r(bytes, kSealedDomain);
  if (r.magic() != kind.magic || bytes.size() < kSealedOverhead) return std::nullopt;
  SealedFile out;
  out.bound = r.array<32>();
  out.box = r.raw(r.left());
  if (!is_passphrase_box(out.box)) return std::nullopt;
  return out;
}

Result<ByteVector, PassphraseError> open_sealed_file(const SealedKind& kind, const SealedFile& file,
                                                     const PassphraseKey& key) {
  return key.open(file.box, purpose_of(kind, file.bound));
}

}  // namespace quorumor
