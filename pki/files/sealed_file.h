// The format of a node's secret files when sealed with a passphrase:
//   magic 6 | bound 32 | "QSEAL1" box (crypto/identity/passphrase.h) | BLAKE2b-256 checksum over all before
// `bound` identifies the file's subject (an identity's public key, a ring's cluster id): it is authenticated with the
// box and readable without the passphrase, so a foreign file is recognized. The checksum distinguishes damage from a
// wrong passphrase, which the box alone cannot. It is not secret and does not authenticate.
#pragma once

#include "base/bytes.h"
#include "base/magics.h"
#include "crypto/identity/passphrase.h"

#include <optional>

namespace quorumor {

struct SealedKind {
  std::string_view magic;  // 6 bytes
  std::string_view purpose;
};
inline constexpr SealedKind kSealedIdentity{kSealedIdentityMagic, "quorumor identity"};
inline constexpr SealedKind kSealedRing{kSealedRingMagic, "quorumor ring"};
inline constexpr std::size_t kSealedOverhead = 6 + 32 + kPassphraseBoxOverhead + 32;  // bytes

struct SealedFile {
  ByteArray<32> bound{};
  Bytes box;  // a view into the parsed bytes
};

ByteVector seal_file(const SealedKind& kind, const ByteArray<32>& bound, Bytes plain, const PassphraseKey& key,
                     Rng& secret_rng);
// True if the magic matches, even if the file is damaged.
bool is_sealed_file(const SealedKind& kind, Bytes bytes) noexcept;
// Empty if the file is damaged.
std::optional<SealedFile> parse_sealed_file(const SealedKind& kind, Bytes bytes);
// The caller must wipe the result. On error: wrong_passphrase.
Result<ByteVector, PassphraseError> open_sealed_file(const SealedKind& kind, const SealedFile& file,
                                                     const PassphraseKey& key);

}  // namespace quorumor
