#include "services/keys/protection/report.h"

#include "defense/quorum/minimum.h"
#include "services/keys/protection/restoration.h"

#include <algorithm>
#include <set>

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
  const ParameterValues from(present), to(wanted);
  std::string out;
  for (const Parameter parameter : kParameters) {
    if (from[parameter] != to[parameter]) out += (out.empty() ? "" : " ") + rotation_flag(parameter, to[parameter]);
  }
  return out;
}

// Another field changes too where the former value would be invalid without that.
std::string undo_flags(const ParameterChange& change, const ParameterValues& present) {
  const Parameter parameter = change.parameter;
  if (parameter == Parameter::interval)
    return rotation_flag(parameter, next_interval(present[parameter], change.before));
  if (!is_protection(parameter)) return rotation_flag(parameter, change.before);
  ParameterValues values = present;
  values[parameter] = change.before;
  Protection wanted = values.protection();
  if (wanted.path_attacker && parameter == Parameter::path_attacker) {
    wanted.defense = true;
    wanted.beta_ppm = std::min(wanted.beta_ppm, kBetaMaxOnPath);
  }
  wanted.path_attacker = wanted.path_attacker && wanted.is_valid();
  return flags_to_reach(present.protection(), wanted);
}

std::string rotation_command(const std::string& flags) {
  const std::string rest = flags.empty() ? flags : " " + flags;
  return "`quorumor keys rotate --dir KEYMASTERDIR" + rest + "`";
}

// True if the operator has written the parameter's present value into [minimum].
bool is_accepted(Parameter parameter, const Protection& present, const Minimum& minimum) {
  switch (parameter) {
    case Parameter::defense: return minimum.defense == present.defense;
    case Parameter::beta: return minimum.beta_ppm == present.beta_ppm;
    case Parameter::epsilon: return minimum.epsilon_exponent == present.epsilon_exponent;
    default: return minimum.path_attacker == present.path_attacker;
  }
}

struct Lowerings {
  std::string text;            // each is followed by "; "
  bool has_unrevoked = false;  // signer
};

// The changes that have lowered the protection; if it is below the minimum, only those of the fields that are.
Lowerings lowerings_of(const api::ProtectionReport& report) {
  Lowerings out;
  std::size_t count = 0;
  for (auto change = report.changes.rbegin(); change != report.changes.rend(); ++change) {
    std::string option = change->parameter;
    std::ranges::replace(option, '_', '-');
    if (!change->lowers || (report.raise && report.raise->find(option) == std::string::npos)) continue;
    out.has_unrevoked = out.has_unrevoked || !change->signer_revoked;
    if (++count <= kChangesNamedMax) out.text += change_text(*change) + "; ";
  }
  if (count > kChangesNamedMax) out.text += "`quorumor keys list` has more; ";
  return out;
}

}  // namespace

api::ChangedParameter changed_parameter(const ParameterChange& change, const ParameterValues& present) {
  const Parameter parameter = change.parameter;
  return {.parameter = parameter_name(parameter),
          .before = parameter_text(parameter, change.before),
          .after = parameter_text(parameter, change.after),
          .epoch = api::U64(change.epoch.value),
          .signer = change.name.empty() ? to_hex(change.signer) : change.name,
          .signer_revoked = change.is_revoked,
          .lowers = change.lowers_protection(),
          .proven = !change.is_unproven,
          .undo = undo_flags(change, present)};
}

bool is_in_effect(const ParameterChange& change, const ParameterHistory::Stored& history) noexcept {
  const Parameter parameter = change.parameter;
  if (parameter == Parameter::census) return false;
  if (!change.is_setback()) return change.after == history.values[parameter];
  return change.is_revoked || change.is_unproven ||
         std::ranges::none_of(history.changes, [&](const ParameterChange& raise) {
           return raise.parameter == parameter && raise.is_revoked && !raise.is_setback() &&
                  raise.after == change.before && !is_worse(parameter, change.after, raise.before);
         });
}

api::ProtectionReport protection_report(const ParameterHistory& history, const Minimum& minimum, std::size_t members) {
  const ParameterValues& values = history.stored().values;
  const Protection stated = values.protection(), least = minimum.value();
  api::ProtectionReport out{.stated = protection_values(stated),
                            .in_force = protection_values(protection_in_force(stated, least, members)),
                            .minimum = protection_values(least),
                            .storable = can_store_quorum(stated, members)};
  if (is_below(stated, least)) {
    out.raise = flags_to_reach(stated, protection_of(restored_parameters(with_protection({}, stated), {}, least)));
  }
  std::set<Parameter> lowered;
  for (const ParameterChange& change : history.stored().changes) {
    if (!is_in_effect(change, history.stored())) continue;
    out.changes.push_back(changed_parameter(change, values));
    if (change.lowers_protection() && !is_accepted(change.parameter, stated, minimum)) lowered.insert(change.parameter);
  }
  out.lowered = !out.raise && !lowered.empty();
  if (!out.lowered) return out;
  for (const Parameter parameter : lowered) {
    out.accept = (out.accept ? *out.accept + " and " : "") + minimum_line(parameter, values[parameter]);
  }
  return out;
}

std::string change_text(const api::ChangedParameter& change) {
  return change.signer + " changed " + change.parameter + " from " + change.before + " to " + change.after +
         " in epoch " + change.epoch + (change.proven ? "" : " (or another keymaster did: this node has no proof)");
}

std::string change_advice(const api::ChangedParameter& change) {
  const std::string undo = "; to undo that, run " + rotation_command(change.undo);
  if (!change.signer_revoked) return change_text(change) + (change.lowers ? undo : "");
  return change_text(change) + (change.proven ? ", and is revoked" : ", and a keymaster is revoked") + undo;
}

std::string protection_summary(const api::ProtectionReport& report) {
  const std::string in_force = protection_values_text(report.in_force);
  const std::string minimum = protection_values_text(report.minimum);
  return in_force + (minimum == in_force ? ", which is this node's minimum" : "; this node's minimum is " + minimum);
}

std::string protection_problem(const api::ProtectionReport& report) {
  const std::string stated = protection_values_text(report.stated);
  const Lowerings lowerings = lowerings_of(report);
  const std::string revoke = lowerings.has_unrevoked ? "revoke a keymaster that should not have done that, or " : "";
  if (report.raise) {
    return "the newest epoch (" + stated + ") is below this node's minimum (" + protection_values_text(report.minimum) +
           "); " + lowerings.text + revoke + "run " + rotation_command(*report.raise) +
           ", or lower [minimum] on every node";
  }
  if (!report.storable) {
    return "with " + stated + ", a death in a cluster of this size needs more accusations than a node can store; " +
           (is_protection_fault(report) ? "this node declares nobody dead" : "this node uses its minimum") +
           "; lower beta with `quorumor keys rotate --beta BETA --dir KEYMASTERDIR`";
  }
  if (!report.lowered) return {};
  return "the protection was lowered: " + lowerings.text +
         (lowerings.has_unrevoked
              ? revoke + "to accept it, set " + report.accept.value_or("") + " and restart this node"
              : "to restore it, run " + rotation_command({}) + ", and then undo what `quorumor keys list` still shows");
}

bool is_protection_fault(const api::ProtectionReport& report) noexcept {
  return report.raise || (!report.storable && !report.minimum.defense);
}

}  // namespace quorumor
