#include "crypto/primitives/external_signer.h"

#include <sodium.h>

namespace quorumor {

Fallible<Signature> ExternalSigner::sign(Bytes message) {
  BOOST_OUTCOME_TRY(const Signature signature, sign_unverified(message));
  crypto_init();
  const unsigned char* const key = uchar(Bytes(public_key_));
  if (crypto_sign_verify_detached(uchar(Bytes(signature)), uchar(message), message.size(), key) == 0) return signature;
  return fail(name_ + " made an invalid signature; check the device, and that its public and private key are a pair");
}

}  // namespace quorumor
