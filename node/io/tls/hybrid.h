// Whether the OpenSSL that this process has loaded offers the hybrid key exchange (docs/protocol/keys.md). The
// answer may differ from the OpenSSL that the program was built with.
#pragma once

#include <string>

namespace quorumor {

inline constexpr const char* kHybridGroup = "X25519MLKEM768";

bool has_hybrid_tls() noexcept;
const char* openssl_release() noexcept;  // such as "3.0.19"
// For messages: names the group, this node's OpenSSL and the remedy. Requires: !has_hybrid_tls().
std::string missing_hybrid_text();

}  // namespace quorumor
