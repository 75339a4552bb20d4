#include "services/keys/protection/parameters.h"

#include "base/duration_text.h"
#include "services/keys/cluster_options.h"

namespace quorumor {

ParameterValues::ParameterValues(const ClusterParameters& parameters, std::uint32_t census) noexcept
    : values_{parameters.defense ? 1U : 0U,
              parameters.beta_ppm,
              parameters.epsilon_exponent,
              parameters.path_attacker ? 1U : 0U,
              parameters.min_interval_s,
              census,
              static_cast<std::uint32_t>(parameters.suite)} {}

Protection ParameterValues::protection() const noexcept {
  const ParameterValues& values = *this;
  return {values[Parameter::defense] != 0, values[Parameter::beta],
          static_cast<std::uint8_t>(values[Parameter::epsilon]), values[Parameter::path_attacker] != 0};
}

bool is_worse(Parameter parameter, std::uint32_t value, std::uint32_t other) noexcept {
  return is_protection(parameter) ? value < other : parameter != Parameter::suite && value > other;
}

bool is_in_range(Parameter parameter, std::uint32_t value) noexcept {
  switch (parameter) {
    case Parameter::defense:
    case Parameter::path_attacker: return value <= 1;
    case Parameter::beta: return value <= kBetaMax;
    case Parameter::epsilon: return value >= kEpsilonExponentMin && value <= kEpsilonExponentMax;
    case Parameter::interval: return value >= kIntervalFloorLeast && value <= kIntervalMost;
    case Parameter::census: return true;
    case Parameter::suite:
      return value == static_cast<std::uint32_t>(Suite::chacha20_poly1305) ||
             value == static_cast<std::uint32_t>(Suite::aes256_gcm);
  }
  return false;
}

std::uint32_t next_interval(std::uint32_t present, std::uint32_t wanted) noexcept {
  return std::clamp(wanted, (present + 1) / 2, 2 * present);
}

const char* parameter_name(Parameter parameter) noexcept {
  constexpr std::array kNames{"defense", "beta", "epsilon", "path_attacker", "epoch_interval_min", "census", "suite"};
  static_assert(kNames.size() == kParameters.size());
  return kNames[static_cast<std::size_t>(parameter)];
}

std::string parameter_text(Parameter parameter, std::uint32_t value) {
  switch (parameter) {
    case Parameter::defense:
    case Parameter::path_attacker: return value != 0 ? "on" : "off";
    case Parameter::beta: return beta_text(value);
    case Parameter::epsilon: return "1e-" + std::to_string(value);
    case Parameter::interval: return to_text(Duration{std::chrono::seconds{value}});
    case Parameter::suite: return suite_text(static_cast<Suite>(value));
    case Parameter::census: break;
  }
  return std::to_string(value);
}

std::string rotation_flag(Parameter parameter, std::uint32_t value) {
  std::string name = parameter_name(parameter);
  std::ranges::replace(name, '_', '-');
  return "--" + name + " " + parameter_text(parameter, value);
}

std::string minimum_line(Parameter parameter, std::uint32_t value) {
  const bool is_flag = parameter == Parameter::defense || parameter == Parameter::path_attacker;
  const std::string flag = value != 0 ? "true" : "false";
  return std::string("minimum.") + parameter_name(parameter) + " = " +
         (is_flag ? flag : parameter_text(parameter, value));
}

std::string protection_text(const Protection& protection) {
  const ParameterValues values(protection);
  std::string out;
  for (const Parameter parameter : kParameters) {
    if (!is_protection(parameter) || (parameter == Parameter::path_attacker && !protection.path_attacker)) continue;
    out.append(out.empty() ? "" : ", ").append(parameter_name(parameter)).append(" ");
    out += parameter_text(parameter, values[parameter]);
  }
  return out;
}

}  // namespace quorumor
