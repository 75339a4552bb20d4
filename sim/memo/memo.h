// Fast crypto: what a simulated cluster needs n times is computed once. n members verify the same n signatures, and
// both ends of a pair derive the same secret. A memo holds what the real function returned, keyed by everything that
// the result depends on, so a run is the same with and without it, event for event (tests/sim/memo_test.cpp).
//
//  * An Ed25519 verification, by the BLAKE2b-256 of key, signature and message; whether a public key is valid.
//  * An X25519 secret, by the two public keys: a's scalar times b's point equals b's scalar times a's point, if both
//    points were made here from scalars (crypto_scalarmult_curve25519_base). All others are computed.
//  * An Ed25519 signature, and a public key of either kind, by the BLAKE2b-256 of their inputs. These help where one
//    process runs the same cluster many times, as a fuzzer does.
//
// How: this library wraps libsodium's functions at link time (-Wl,--wrap), so the object code of crypto/ is the
// daemon's, unchanged, and only programs that link this library are affected. Off until set_fast_crypto(true).
//
// Bounds: each memo has two generations of kVerdictsMax, kSecretsMax or kKeysMax entries (170 MB in all); when the
// young one is full, it replaces the old one, whose unused entries are dropped. Each thread has its own memos. Secrets
// are in ordinary memory here, because they protect only a simulated cluster.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorumor::sim {

inline constexpr std::size_t kVerdictsMax = 1 << 17;
inline constexpr std::size_t kSecretsMax = 1 << 19;
inline constexpr std::size_t kKeysMax = 1 << 15;

// For all threads; existing memos are kept.
void set_fast_crypto(bool on) noexcept;

// While this object lives and fast crypto is on, a signature verifies in this thread only if it was also made during
// that time. A fuzzer runs one cluster again and again with the same keys. Without this, its input could hold what an
// honest member has signed in another run, which no attacker has. Requires: one at a time in a thread.
class SignatureScope {
 public:
  SignatureScope();
  ~SignatureScope();
  SignatureScope(const SignatureScope&) = delete;
  SignatureScope& operator=(const SignatureScope&) = delete;
};

struct MemoCounts {
  std::uint64_t checks_asked = 0, checks_known = 0;
  std::uint64_t secrets_asked = 0, secrets_known = 0;
  std::uint64_t made_known = 0;  // signatures and public keys
};
MemoCounts memo_counts() noexcept;  // of this thread, while fast crypto was on

}  // namespace quorumor::sim
