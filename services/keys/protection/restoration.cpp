#include "services/keys/protection/restoration.h"

#include <algorithm>

namespace quorumor {
namespace {

// Requires: path_attacker and a beta above kBetaMaxOnPath are both wanted.
bool keeps_path_attacker(const ClusterParameters& present, std::span<const ParameterChange> changes,
                         const Protection& minimum) {
  if (minimum.path_attacker || minimum.beta_ppm > kBetaMaxOnPath) return minimum.path_attacker;
  const auto was_raised_by_revoked = [changes](Parameter parameter, std::uint32_t limit) {
    return std::ranges::any_of(changes, [&](const ParameterChange& change) {
      return change.is_revoked && change.parameter == parameter && change.before <= limit && change.after > limit;
    });
  };
  if (was_raised_by_revoked(Parameter::beta, kBetaMaxOnPath)) return true;
  if (was_raised_by_revoked(Parameter::path_attacker, 0)) return false;
  if (present.path_attacker) return true;
  // It is being restored, and gives way to a beta that another keymaster has chosen since.
  bool keeps = true;
  for (const ParameterChange& change : changes) {
    if (change.parameter == Parameter::path_attacker && change.is_revoked) keeps = true;
    const bool is_chosen = !change.is_revoked && !change.is_unproven && !change.is_setback();
    if (change.parameter == Parameter::beta && is_chosen && change.after > kBetaMaxOnPath) keeps = false;
  }
  return keeps;
}

}  // namespace

ClusterParameters restored_parameters(const ClusterParameters& present, std::span<const ParameterChange> changes,
                                      const Protection& minimum) {
  ParameterValues wanted(present);
  for (const ParameterChange& change : changes) {
    std::uint32_t& value = wanted[change.parameter];
    if (change.is_revoked && change.is_setback() && is_worse(change.parameter, value, change.before)) {
      value = change.before;
    }
  }
  Protection protection = stricter_of(wanted.protection(), minimum);
  protection.path_attacker = protection.path_attacker && protection.defense;
  if (!protection.is_valid()) {
    protection.path_attacker = keeps_path_attacker(present, changes, minimum);
    if (protection.path_attacker) protection.beta_ppm = kBetaMaxOnPath;
  }
  ClusterParameters out = with_protection(present, protection);
  out.min_interval_s =
      next_interval(present.min_interval_s, std::max(wanted[Parameter::interval], present.interval_floor_s));
  return out;
}

bool is_census_tainted(std::span<const ParameterChange> changes) noexcept {
  return std::ranges::any_of(changes, [](const ParameterChange& change) {
    return change.parameter == Parameter::census && change.is_revoked;
  });
}

}  // namespace quorumor
