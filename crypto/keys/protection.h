// An epoch's *protection*: the four parameters that decide how many liars its quorums withstand. Keymasters choose
// them, so every node has a *minimum* protection of its own (docs/protocol/quorum.md).
#pragma once

#include "crypto/keys/announcement.h"

#include <algorithm>
#include <optional>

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

// A node's minimum protection, as its operator has stated it. A field that is left out has the cluster's default,
// because a minimum with a gap protects nothing: a beta of 0 is as weak as no defense. With `defense` false, such a
// field demands nothing.
struct Minimum {
  std::optional<bool> defense{};
  std::optional<std::uint32_t> beta_ppm{};
  std::optional<std::uint8_t> epsilon_exponent{};
  std::optional<bool> path_attacker{};

  static constexpr Minimum stating(const Protection& all) noexcept {
    return {all.defense, all.beta_ppm, all.epsilon_exponent, all.path_attacker};
  }
  // The result may be invalid.
  constexpr Protection value() const noexcept {
    const Protection rest = defense.value_or(true) ? Protection{} : kWeakestProtection;
    return {rest.defense, beta_ppm.value_or(rest.beta_ppm), epsilon_exponent.value_or(rest.epsilon_exponent),
            path_attacker.value_or(rest.path_attacker)};
  }
  friend bool operator==(const Minimum&, const Minimum&) = default;
};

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
