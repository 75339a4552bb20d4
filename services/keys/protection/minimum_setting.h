// The four settings of a node's minimum protection, for the agent's table [minimum] and the libraries alike.
#pragma once

#include "base/failure.h"
#include "crypto/keys/protection.h"

#include <array>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::string_view kMinimumTable = "minimum";
inline constexpr std::array<std::string_view, 4> kMinimumKeys{"defense", "beta", "epsilon", "path_attacker"};
// Callers must refuse a minimum whose value is invalid, with this text.
inline constexpr const char* kMinimumPathRule = "needs defense = true and a beta of at most 0.2";

// `what` names the setting in a message. Requires: the key is one of kMinimumKeys.
Fallible<void> set_minimum_key(Minimum& minimum, std::string_view key, const std::string& text,
                               const std::string& what);

// Says why a new cluster cannot begin with this protection, and which settings would allow it. Empty if it can. A field
// that has its default is no obstacle: the first epoch raises that field to the minimum.
std::string bootstrap_below_minimum(const Protection& wanted, const Minimum& minimum);

}  // namespace quorumor
