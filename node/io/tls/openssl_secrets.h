// Forward secrecy for TLS: a thief of this process's memory must not find secrets in OpenSSL's state that decrypt
// recorded streams (docs/protocol/keys.md).
#pragma once

namespace quorumor {

// Makes OpenSSL wipe all memory that it frees: by itself it leaves the traffic secrets of closed connections there.
// The setting affects the whole process, so the library never calls this. It has no effect once OpenSSL has allocated.
void make_openssl_wipe() noexcept;

// Mixes fresh entropy into OpenSSL's generators, from which the keys of later handshakes come.
void reseed_openssl();

}  // namespace quorumor
