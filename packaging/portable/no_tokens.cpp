// Replaces pki/token/token_key.cpp in the static program, which cannot load a token's PKCS#11 module.
#include "pki/token/token_key.h"

namespace quorumor {

Fallible<SigningKey> open_token_key(const std::string& /*uri*/, const Passphrase& /*pin*/) {
  return fail(
      "quorumor-static cannot use PKCS#11 tokens; run this command with the program from the Debian package "
      "'quorumor' or its tarball, or with one built from source");
}

Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin, const TokenKeyUse& /*use*/,
                                              const BeforeGenerating& /*before_generating*/) {
  return open_token_key(uri, pin).error();
}

}  // namespace quorumor
