#include "services/keys/protection/report.h"

#include "defense/quorum/minimum.h"
#include "services/keys/protection/restoration.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kChangesNamedMax = 4;  // in one sentence

api::ProtectionValues protection_values(const Protection& protection) {
  return {protection.defense, parameter_text(Parameter::beta, protection.beta_ppm),
          parameter_text(Parameter::epsilon, protection.epsilon_exponent), protection.path_attacker};
}

std::string protection_values_text(const api::ProtectionValues& values) {
  return std::string("defense ") + (values.defense ? "on" : "off") + ", beta " + values.beta + ", epsilon " +
         values.epsilon + (values.path_attacker ? ", path_attacker on" : "");
}

std::string flags_to_reach(const Protection& present, const Protection& wanted) {
  const ParameterValues from(with_protection({}, present)), to(with_protection({}, wanted));
  std::string out;
  for (const Parameter parameter : kParameters) {
    if (from[parameter] != to[parameter]) out += (out.empty() ? "" : " ") + rotation_flag(parameter, to[parameter]);
  }
  return out;
}

std::string rotation_command(const std::string& flags) {
  return "`quorumor keys rotate " + flags + " --dir KEYMASTERDIR`";
}

// The changes that have lowered the protection, each followed by "; ".
std::string lowerings_text(const api::ProtectionReport& report) {
  std::string out;
  std::size_t count = 0;
  for (auto change = report.changes.rbegin(); change != report.changes.rend(); ++change) {
    if (change->lowers && ++count <= kChangesNamedMax) out += change_text(*change) + "; ";
  }
  return count > kChangesNamedMax ? out + "`quorumor keys list` has more; " : out;
}

}  // namespace

api::ChangedParameter changed_parameter(const ParameterChange& change, std::uint32_t present) {
  const Parameter parameter = change.parameter;
  const std::uint32_t back = parameter == Parameter::interval ? next_interval(present, change.before) : change.before;
  return {.parameter = parameter_name(parameter),
          .before = parameter_text(parameter, change.before),
          .after = parameter_text(parameter, change.after),
          .epoch = api::U64(change.epoch.value),
          .signer = change.name.empty() ? to_hex(change.signer) : change.name,
          .signer_revoked = change.is_revoked,
          .lowers = change.lowers_protection(),
          .follows_gap = change.follows_gap,
          .undo = rotation_flag(parameter, back)};
}

api::ProtectionReport protection_report(const ParameterHistory& history, const std::optional<Protection>& minimum,
                                        std::size_t members) {
  const ParameterValues& values = history.stored().values;
  const Protection stated = values.protection();
  api::ProtectionReport out{.stated = protection_values(stated),
                            .in_force = protection_values(protection_in_force(stated, minimum, members)),
                            .storable = can_store_quorum(stated, members)};
  if (minimum) out.minimum = protection_values(*minimum);
  if (minimum && is_below(stated, *minimum)) {
    out.raise = flags_to_reach(stated, protection_of(restored_parameters(with_protection({}, stated), {}, minimum)));
  }
  for (const ParameterChange& change : history.stored().changes) {
    const std::uint32_t present = values[change.parameter];
    if (change.parameter == Parameter::census || !(change.is_setback() || change.after == present)) continue;
    out.changes.push_back(changed_parameter(change, present));
    out.lowered = out.lowered || (!minimum && change.lowers_protection());
  }
  return out;
}

std::string change_text(const api::ChangedParameter& change) {
  return change.signer + " changed " + change.parameter + " from " + change.before + " to " + change.after +
         " in epoch " + change.epoch + (change.follows_gap ? " (or an epoch that this node has missed did)" : "");
}

std::string change_advice(const api::ChangedParameter& change) {
  const std::string undo = "; to undo that, run " + rotation_command(change.undo);
  if (!change.signer_revoked) return change_text(change) + (change.lowers ? undo : "");
  return change_text(change) + ", and is revoked" + undo;
}

std::string protection_summary(const api::ProtectionReport& report) {
  const std::string in_force = protection_values_text(report.in_force);
  if (!report.minimum) return in_force + "; this node has no minimum";
  const std::string minimum = protection_values_text(*report.minimum);
  return in_force + (minimum == in_force ? ", which is this node's minimum" : "; this node's minimum is " + minimum);
}

std::string protection_problem(const api::ProtectionReport& report) {
  const std::string stated = protection_values_text(report.stated);
  if (report.raise) {
    return "the newest epoch is below this node's minimum, with " + stated + "; " + lowerings_text(report) +
           "revoke a keymaster that should not have done that, or run " + rotation_command(*report.raise);
  }
  if (!report.storable) {
    return "with " + stated + ", a death in a cluster of this size needs more accusations than a node can store; " +
           (is_protection_fault(report) ? "this node declares nobody dead" : "this node uses its minimum") +
           "; lower beta with `quorumor keys rotate --beta BETA --dir KEYMASTERDIR`";
  }
  if (!report.lowered) return {};
  return "the protection was lowered: " + lowerings_text(report) +
         "revoke a keymaster that should not have done that, or accept it with the setting [minimum]";
}

bool is_protection_fault(const api::ProtectionReport& report) noexcept {
  return report.raise || (!report.storable && !(report.minimum && report.minimum->defense));
}

}  // namespace quorumor
