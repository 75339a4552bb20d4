// A root's fingerprint as people type and paste it.
#pragma once

#include "crypto/primitives/hash.h"

#include <optional>
#include <string_view>

namespace quorumor {

inline constexpr const char* kRootTextRule = "a root's fingerprint of 64 hexadecimal digits";
inline constexpr const char* kRootTextSource = "`quorumor decode FILE` shows it for a bundle or an order of the root";

// 64 hex digits in either case, perhaps after "0x", and with blanks, ':' or '-' between them.
std::optional<Digest> parse_root_fingerprint(std::string_view text);

}  // namespace quorumor
