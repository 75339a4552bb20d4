// An Ed25519 key in a PKCS#11 token (docs/protocol/hardware-keys.md). These functions open p11-kit when they are first
// called; no program links it.
//
// The URI must match one token and one private key. The PIN is `pin`, otherwise the content of the URI's pin-source. It
// goes to no other token, and is tried once. The returned key holds its session until it is destroyed.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"

#include <string>

namespace quorumor {

struct TokenKey {
  SigningKey key;
  bool is_new = false;
  bool is_extractable = false;
};

// Both require: `uri` has passed check_token_uri.
Fallible<SigningKey> open_token_key(const std::string& uri, const Passphrase& pin);
// Uses the key that the URI names, or generates one that cannot be extracted. Tests it with one signature. Never
// deletes or replaces an object.
Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin);

}  // namespace quorumor
