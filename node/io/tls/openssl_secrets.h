// Keeps OpenSSL's state from opening recorded streams after a theft of memory (docs/protocol/session-keys.md).
#pragma once

namespace quorumor {

// Makes OpenSSL wipe all memory that it frees: by itself it leaves the traffic secrets of closed connections there.
// The setting is the whole process's, so only a program calls this. It has no effect once OpenSSL has allocated.
void make_openssl_wipe() noexcept;

// Mixes fresh entropy into OpenSSL's generators, from which the keys of later handshakes come.
void reseed_openssl();

}  // namespace quorumor
