#include "services/keys/protection/minimum_setting.h"

#include "base/text.h"
#include "base/typed_text.h"
#include "services/keys/cluster_options.h"
#include "services/keys/protection/parameters.h"

namespace quorumor {

Fallible<void> set_minimum_key(Minimum& minimum, std::string_view key, const std::string& text,
                               const std::string& what) {
  if (key == "beta") {
    BOOST_OUTCOME_TRY(minimum.beta_ppm, parse_beta(std::string(trim(text)), what));
  } else if (key == "epsilon") {
    BOOST_OUTCOME_TRY(minimum.epsilon_exponent, parse_epsilon(std::string(trim(text)), what));
  } else if (const auto flag = parse_switch(text)) {
    (key == "defense" ? minimum.defense : minimum.path_attacker) = flag;
  } else {
    return misuse(what + " '" + text + "': give true or false");
  }
  return success();
}

std::string bootstrap_below_minimum(const Protection& wanted, const Minimum& minimum) {
  const ParameterValues values(wanted), least(minimum.value()), defaults(Protection{});
  std::string settings;
  for (const Parameter parameter : kParameters) {
    if (values[parameter] >= least[parameter] || values[parameter] == defaults[parameter]) continue;
    settings += (settings.empty() ? "" : " and ") + minimum_line(parameter, values[parameter]);
  }
  if (settings.empty()) return {};
  return "the new cluster's protection (" + protection_text(wanted) + ") is below this node's minimum (" +
         protection_text(minimum.value()) + "); to allow that, set " + settings + " on every node";
}

}  // namespace quorumor
