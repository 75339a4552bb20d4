// Reads a node's minimum protection from its four settings, for the agent's table [minimum] and the libraries alike.
//
// A node has a minimum if any of the four is given. The others then have the cluster's defaults, because a minimum with
// a gap protects nothing: a beta of 0 is as weak as no defense. Only with `defense = false` do they demand nothing.
#pragma once

#include "base/failure.h"
#include "crypto/keys/protection.h"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

class MinimumSetting {
 public:
  static constexpr std::string_view kTable = "minimum";
  static constexpr std::array<std::string_view, 4> kKeys{"defense", "beta", "epsilon", "path_attacker"};
  static constexpr const char* kPathRule = "needs defense = true and a beta of at most 0.2";

  // `what` names the setting in a message. Requires: the key is one of kKeys.
  Fallible<void> set(std::string_view key, const std::string& text, const std::string& what);
  // Empty if nothing was set. The caller must refuse an invalid result, with kPathRule.
  std::optional<Protection> value() const noexcept;

 private:
  std::optional<bool> defense_, path_attacker_;
  std::optional<std::uint32_t> beta_ppm_;
  std::optional<std::uint8_t> epsilon_exponent_;
};

}  // namespace quorumor
