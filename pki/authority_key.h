// Creates and opens the offline keys: those of an authority, a standby or a root. A key file holds one of these:
//   plain    magic | Ed25519 seed 32 | BLAKE2b-256 checksum (files/seed_file.h)
//   sealed   the same, sealed with a passphrase
//   token    one line of text: the PKCS#11 URI of a key in a token (token/token_key.h). The passphrase is its PIN.
//
// A key in a token has no seed(), and its sign() can throw (crypto/primitives/external_signer.h). So make all
// signatures before writing a file.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"
#include "pki/token/token_uri.h"

#include <filesystem>

namespace quorumor {

// Each has its own magic, so that an authority's file cannot be used as a root key by mistake.
enum class KeyRole { authority, root };

struct NewKey {
  SigningKey key;
  WipedBytes stored;     // the content of its key file
  std::string warning;   // one line for the operator, or empty: the token had the key already, or lets it be extracted
  bool existed = false;  // in the token
};

// --- a key at a place: a PKCS#11 URI (is_token_uri), or else the path of a key file ---

// A file gets mode 0600, is sealed if there is a passphrase, and must not exist. For a URI, see make_key; no file is
// written.
Fallible<NewKey> create_key_at(const std::string& place, KeyRole role, const Passphrase& passphrase, Rng& secret_rng);
// Never generates a key. A file is Privacy::provided.
Fallible<SigningKey> open_key_at(const std::string& place, KeyRole role, const Passphrase& passphrase);

// --- the content of a key file; `file` is for messages ---

inline constexpr std::size_t kKeyFileBytesMax = 4096;

enum class KeyForm { plain, sealed, token };
KeyForm key_form_of(Bytes stored);
// Empty unless the form is `token`. Needs no token.
Fallible<std::string> key_uri_of(Bytes stored, const std::filesystem::path& file);

// Generates a key in memory if `uri` is empty. Otherwise uses the key that it names, or generates one in its token.
// Before it generates one, it writes the URI to `attempt`, if that is given. A key that this file names does not count
// as having existed, so a command that needs a new key can be repeated. The caller removes the file when it succeeds.
Fallible<NewKey> make_key(const std::string& uri, KeyRole role, const Passphrase& passphrase, Rng& secret_rng,
                          const std::filesystem::path& attempt = {});
// Seals the key if there is a passphrase. Requires: the key is not in a token.
Fallible<WipedBytes> seal_key(const SigningKey& key, KeyRole role, const Passphrase& passphrase, Rng& secret_rng);
Fallible<SigningKey> open_key(Bytes stored, KeyRole role, const Passphrase& passphrase,
                              const std::filesystem::path& file);

// One line: what is wrong, and that the authority can be restored from a backup.
Failure needs_restore(const std::string& what);

}  // namespace quorumor
