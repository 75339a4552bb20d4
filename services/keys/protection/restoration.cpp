#include "services/keys/protection/restoration.h"

#include <algorithm>

namespace quorumor {
namespace {

// Requires: path_attacker and a beta above kBetaMaxOnPath are both wanted.
bool keeps_path_attacker(const ClusterParameters& present, std::span<const ParameterChange> changes,
                         const Protection& minimum) {
  if (minimum.path_attacker || minimum.beta_ppm > kBetaMaxOnPath) return minimum.path_attacker;
  const auto raises = [](const ParameterChange& change, Parameter parameter, std::uint32_t limit) {
    return change.parameter == parameter && !change.is_setback() && change.after > limit;
  };
  bool keeps = true;
  for (const ParameterChange& change : changes) {
    if (present.path_attacker) {
      if (change.is_revoked && raises(change, Parameter::beta, kBetaMaxOnPath)) return true;
      keeps = keeps && !(change.is_revoked && raises(change, Parameter::path_attacker, 0));
    } else if (change.parameter == Parameter::path_attacker) {
      keeps = keeps || (change.is_revoked && change.is_setback());
    } else if (!change.is_revoked && !change.is_unproven && raises(change, Parameter::beta, kBetaMaxOnPath)) {
      keeps = false;
    }
  }
  return keeps;
}

}  // namespace

ClusterParameters restored_parameters(const ClusterParameters& present, std::span<const ParameterChange> changes,
                                      const std::optional<Protection>& minimum) {
  ParameterValues wanted(present);
  for (const ParameterChange& change : changes) {
    std::uint32_t& value = wanted[change.parameter];
    if (change.is_revoked && change.is_setback() && is_worse(change.parameter, value, change.before)) {
      value = change.before;
    }
  }
  const Protection least = minimum.value_or(kWeakestProtection);
  Protection protection = stricter_of(wanted.protection(), least);
  protection.path_attacker = protection.path_attacker && protection.defense;
  if (!protection.is_valid()) {
    protection.path_attacker = keeps_path_attacker(present, changes, least);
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
