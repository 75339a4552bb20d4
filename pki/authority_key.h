// The file format of an authority's key: "QAUTH1" | Ed25519 seed 32 | BLAKE2b-256 checksum, optionally sealed with a
// passphrase. The root authority and standbys use the same format.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"

#include <filesystem>

namespace quorumor {

// The file's content; sealed if there is a passphrase.
Fallible<WipedBytes> seal_key(const SigningKey& key, const Passphrase& passphrase, Rng& secret_rng);
// `file` is for messages.
Fallible<SigningKey> open_key(Bytes stored, const Passphrase& passphrase, const std::filesystem::path& file);

// One line: what is wrong, and that the key can be restored from a backup.
Failure needs_restore(const std::string& what);

}  // namespace quorumor
