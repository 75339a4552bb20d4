// Replaces pki/token/token_key.cpp in the static program, which cannot load a token's PKCS#11 module.
#include "pki/token/token_key.h"

namespace quorumor {

Fallible<SigningKey> open_token_key(const std::string& /*uri*/, const Passphrase& /*pin*/) {
  return fail(
      "quorumor-static cannot use PKCS#11 tokens; run this command with quorumor-pkcs11, which is in the tarball of "
      "quorumor-static and needs glibc 2.34, or with the program of the Debian package 'quorumor'");
}

Fallible<TokenKey> open_or_generate_token_key(const std::string& uri, const Passphrase& pin, const TokenKeyUse& /*use*/,
                                              const BeforeGenerating& /*before_generating*/) {
  return open_token_key(uri, pin).error();
}

}  // namespace quorumor
