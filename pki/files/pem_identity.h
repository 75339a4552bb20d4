// Ed25519 keys in standard formats: reads PKCS#8 PEM (RFC 8410, as written by `openssl genpkey -algorithm ed25519`) and
// writes SubjectPublicKeyInfo PEM. OpenSSL only parses the keys; libsodium signs and verifies.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"

#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::size_t kPemMax = 16 * 1024;

// The file must be private (0600). An encrypted file requires its passphrase; a plain file accepts none.
Fallible<SigningKey> read_pem_identity(const std::string& file, const Passphrase& passphrase);
// The same for a file's content, of at most kPemMax bytes; `file` is for messages.
Fallible<SigningKey> parse_pem_identity(std::string_view text, const std::string& file, const Passphrase& passphrase);
std::string public_key_pem(const PublicKey& key);

}  // namespace quorumor
