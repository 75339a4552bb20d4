#include "cli/keys/protection_view.h"

#include "base/duration_text.h"
#include "cli/common/table.h"
#include "defense/quorum/minimum.h"
#include "services/keys/cluster_options.h"

#include <algorithm>

namespace quorumor {
namespace {

// Empty if the agent holds no key, or states values that no epoch can have.
std::optional<ParameterValues> newest_values(const api::Keys& keys) {
  const auto newest = std::ranges::find(keys.epochs, "newest", &api::KeyEpoch::state);
  if (newest == keys.epochs.end()) return std::nullopt;
  const auto beta = parse_beta(newest->beta);
  const auto epsilon = parse_epsilon(newest->epsilon);
  const auto suite = parse_suite(newest->suite, "suite");
  if (!beta || !epsilon || !suite) return std::nullopt;
  return ParameterValues(
      ClusterParameters{.suite = suite.value(),
                        .defense = newest->defense,
                        .beta_ppm = beta.value(),
                        .epsilon_exponent = epsilon.value(),
                        .min_interval_s = static_cast<std::uint32_t>(newest->epoch_interval_min_ms / 1000),
                        .path_attacker = newest->path_attacker});
}

}  // namespace

api::Texts protection_notes(const api::Keys& keys, bool lists_all) {
  api::Texts out;
  if (!keys.protection) return out;
  for (const api::ChangedParameter& change : keys.protection->changes) {
    if (lists_all || change.signer_revoked) out.push_back(printable(change_advice(change)));
  }
  if (const std::string problem = protection_problem(*keys.protection); !problem.empty()) {
    out.push_back("warning: " + printable(problem));
  }
  return out;
}

api::Texts rotation_notes(const api::Keys& before, const api::Keys& after) {
  api::Texts out;
  const auto from = newest_values(before), to = newest_values(after);
  if (!from || !to) return out;
  for (const Parameter parameter : kParameters) {
    if ((*from)[parameter] == (*to)[parameter]) continue;
    out.push_back(std::string("Changed ") + parameter_name(parameter) + " from " +
                  parameter_text(parameter, (*from)[parameter]) + " to " + parameter_text(parameter, (*to)[parameter]) +
                  ".");
  }
  if (from->protection() != to->protection()) {
    if (const auto note = unstorable_note(to->protection())) out.push_back("warning: " + *note);
  }
  for (std::string& note : protection_notes(after, /*lists_all=*/false)) out.push_back(std::move(note));
  return out;
}

bool has_parameters(const api::Keys& keys, const RotateOptions& wanted) {
  const auto held = newest_values(keys);
  const auto has = [&held](Parameter parameter, const auto& value) {
    return !value || (*held)[parameter] == static_cast<std::uint32_t>(*value);
  };
  return held && has(Parameter::suite, wanted.suite) && has(Parameter::defense, wanted.defense) &&
         has(Parameter::path_attacker, wanted.path_attacker) && has(Parameter::beta, wanted.beta_ppm) &&
         has(Parameter::epsilon, wanted.epsilon_exponent) && has(Parameter::interval, wanted.min_interval_s);
}

std::optional<std::string> unstorable_note(const Protection& protection) {
  const auto size = least_unstorable_size(protection);
  if (!size) return std::nullopt;
  return "with " + protection_text(protection) + ", a cluster of " + std::to_string(*size) +
         " members or more needs more accusations for a death than a node can store; lower beta before it is that "
         "large";
}

}  // namespace quorumor
