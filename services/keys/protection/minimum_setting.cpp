#include "services/keys/protection/minimum_setting.h"

#include "base/text.h"
#include "base/typed_text.h"
#include "services/keys/cluster_options.h"

namespace quorumor {

Fallible<void> MinimumSetting::set(std::string_view key, const std::string& text, const std::string& what) {
  if (key == "beta") {
    BOOST_OUTCOME_TRY(beta_ppm_, parse_beta(std::string(trim(text)), what));
  } else if (key == "epsilon") {
    BOOST_OUTCOME_TRY(epsilon_exponent_, parse_epsilon(std::string(trim(text)), what));
  } else if (const auto flag = parse_switch(text)) {
    (key == "defense" ? defense_ : path_attacker_) = flag;
  } else {
    return misuse(what + " '" + text + "': give true or false");
  }
  return success();
}

std::optional<Protection> MinimumSetting::value() const noexcept {
  if (!defense_ && !beta_ppm_ && !epsilon_exponent_ && !path_attacker_) return std::nullopt;
  const Protection rest = defense_.value_or(true) ? Protection{} : kWeakestProtection;
  return Protection{rest.defense, beta_ppm_.value_or(rest.beta_ppm), epsilon_exponent_.value_or(rest.epsilon_exponent),
                    path_attacker_.value_or(rest.path_attacker)};
}

}  // namespace quorumor
