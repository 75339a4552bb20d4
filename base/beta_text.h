// Beta is the fraction of members that may lie, in millionths.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

namespace quorumor {

inline constexpr std::size_t kBetaDecimals = 6;

// The shortest text of this value: "0.1". Requires: less than a million.
inline std::string beta_text(std::uint32_t ppm) {
  std::string decimals = std::to_string(ppm);
  decimals.insert(0, kBetaDecimals - std::min(kBetaDecimals, decimals.size()), '0');
  while (decimals.size() > 1 && decimals.back() == '0') decimals.pop_back();
  return "0." + decimals;
}

}  // namespace quorumor
