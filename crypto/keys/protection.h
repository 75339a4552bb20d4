// An epoch's *protection*: the four parameters that decide how many liars its quorums withstand. Keymasters choose
// them, so a node can have a *minimum* protection of its own (docs/protocol/protection.md).
#pragma once

#include "crypto/keys/announcement.h"

#include <algorithm>

namespace quorumor {

struct Protection {
  bool defense = ClusterParameters{}.defense;
  std::uint32_t beta_ppm = ClusterParameters{}.beta_ppm;
  std::uint8_t epsilon_exponent = ClusterParameters{}.epsilon_exponent;
  bool path_attacker = ClusterParameters{}.path_attacker;

  // The same rule as for an announcement. Requires: each field is within its own range.
  constexpr bool is_valid() const noexcept { return !path_attacker || (defense && beta_ppm <= kBetaMaxOnPath); }
  friend bool operator==(const Protection&, const Protection&) = default;
};

inline constexpr Protection kWeakestProtection{false, 0, kEpsilonExponentMin, false};

constexpr Protection protection_of(const ClusterParameters& parameters) noexcept {
  return {parameters.defense, parameters.beta_ppm, parameters.epsilon_exponent, parameters.path_attacker};
}

constexpr ClusterParameters with_protection(ClusterParameters parameters, const Protection& protection) noexcept {
  parameters.defense = protection.defense;
  parameters.beta_ppm = protection.beta_ppm;
  parameters.epsilon_exponent = protection.epsilon_exponent;
  parameters.path_attacker = protection.path_attacker;
  return parameters;
}

// The stricter value of each field. The result may be invalid.
constexpr Protection stricter_of(const Protection& a, const Protection& b) noexcept {
  return {a.defense || b.defense, std::max(a.beta_ppm, b.beta_ppm), std::max(a.epsilon_exponent, b.epsilon_exponent),
          a.path_attacker || b.path_attacker};
}

constexpr Protection weaker_of(const Protection& a, const Protection& b) noexcept {
  return {a.defense && b.defense, std::min(a.beta_ppm, b.beta_ppm), std::min(a.epsilon_exponent, b.epsilon_exponent),
          a.path_attacker && b.path_attacker};
}

// True if any field is weaker than that of `minimum`.
constexpr bool is_below(const Protection& protection, const Protection& minimum) noexcept {
  return stricter_of(protection, minimum) != protection;
}

}  // namespace quorumor
