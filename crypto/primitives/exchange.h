// X25519 (RFC 7748): a session key pair of one process. The public key is part of the core. The pair is never stored,
// so that frames captured before a restart cannot be replayed into the restarted node.
#pragma once

#include "base/rng.h"
#include "crypto/primitives/secret.h"

#include <optional>

namespace quorumor {

using SessionPublicKey = ByteArray<32>;
// Counts the renewals of a process's session key (docs/protocol/keys.md).
using KeyNumber = std::uint32_t;

class SessionKey {
 public:
  static SessionKey generate(Rng& secret_rng) noexcept;
  static SessionKey from_bytes(std::span<const std::byte, 32> scalar) noexcept;
  SessionKey clone() const noexcept { return from_bytes(key_.bytes()); }

  const SessionPublicKey& public_key() const noexcept { return public_key_; }
  // The shared point. nullopt if the peer's key is of small order (the result would be all zero). 26 us.
  std::optional<Secret<32>> shared_with(const SessionPublicKey& peer) const noexcept;

 private:
  Secret<32> key_;
  SessionPublicKey public_key_{};
};

}  // namespace quorumor
