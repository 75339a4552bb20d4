// An Ed25519 key in a PKCS#11 token (docs/protocol/authority.md). These functions open p11-kit when they are first
// called; no program links it.
//
// The URI must match one token and one private key. The PIN is `pin`, otherwise the content of the URI's pin-source. It
// goes to no other token, and is tried once. The returned key holds its session until it is destroyed.
#pragma once

#include "crypto/primitives/sign.h"
#include "pki/files/passphrase_source.h"

#include <functional>
#include <string>
#include <string_view>

namespace quorumor {

struct TokenKey {
  SigningKey key;
  bool is_new = false;
  bool is_extractable = false;
};

// What a new key is for.
struct TokenKeyUse {
  std::string_view role;        // "root" or "authority"
  std::string_view other_role;  // which the same key must never have
  std::size_t message_max = 0;  // the longest message that it will sign, in bytes
};
using BeforeGenerating = std::function<Fallible<void>()>;  // may be empty

// Both require: `uri` has passed check_token_uri.
Fallible<SigningKey> open_token_key(const std::string& uri, const Passphrase& pin);
// Uses the key that the URI names, or generates one that cannot be extracted. Tests it with the longest
// message, and notes its role in a data object if the token stores those. Never deletes or replaces an object.
Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin, const TokenKeyUse& use,
                                              const BeforeGenerating& before_generating);

}  // namespace quorumor
