// A private key outside this process, such as in a PKCS#11 token. Only an authority's and a root's keys can be
// external; a node's identity never is.
//
// A device can fail or be removed between two signatures. SigningKey::sign then throws SigningError, so that no
// caller can continue without a valid signature. Callers make all signatures before they write a file.
#pragma once

#include "base/failure.h"
#include "crypto/primitives/sign.h"

#include <stdexcept>
#include <string>

namespace quorumor {

// what() is a Failure's message.
class SigningError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class ExternalSigner {
 public:
  // `name` is for messages.
  ExternalSigner(std::string name, const PublicKey& key) : name_(std::move(name)), public_key_(key) {}
  ExternalSigner(const ExternalSigner&) = delete;
  ExternalSigner& operator=(const ExternalSigner&) = delete;
  virtual ~ExternalSigner() = default;

  const std::string& name() const noexcept { return name_; }
  const PublicKey& public_key() const noexcept { return public_key_; }
  // Signs exactly these bytes. Fails unless libsodium verifies the result.
  Fallible<Signature> sign(Bytes message);

 private:
  virtual Fallible<Signature> sign_unverified(Bytes message) = 0;

  std::string name_;
  PublicKey public_key_;
};

}  // namespace quorumor
