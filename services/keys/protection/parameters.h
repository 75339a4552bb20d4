// The values of an announcement that a keymaster chooses, as numbers, so that one set of rules covers them all.
#pragma once

#include "crypto/keys/protection.h"

#include <array>
#include <string>

namespace quorumor {

// The numbers are stored (history_file.h). The first four are the protection.
enum class Parameter : std::uint8_t { defense, beta, epsilon, path_attacker, interval, census, suite };
inline constexpr std::array kParameters{Parameter::defense,       Parameter::beta,     Parameter::epsilon,
                                        Parameter::path_attacker, Parameter::interval, Parameter::census,
                                        Parameter::suite};

constexpr bool is_protection(Parameter parameter) noexcept { return parameter <= Parameter::path_attacker; }

class ParameterValues {
 public:
  ParameterValues() : ParameterValues(kWeakestProtection) {}
  explicit ParameterValues(const Protection& protection) noexcept : ParameterValues(with_protection({}, protection)) {}
  explicit ParameterValues(const ClusterParameters& parameters, std::uint32_t census = 0) noexcept;

  std::uint32_t& operator[](Parameter parameter) noexcept { return values_[static_cast<std::size_t>(parameter)]; }
  std::uint32_t operator[](Parameter parameter) const noexcept { return values_[static_cast<std::size_t>(parameter)]; }
  Protection protection() const noexcept;
  friend bool operator==(const ParameterValues&, const ParameterValues&) = default;

 private:
  std::array<std::uint32_t, kParameters.size()> values_;
};

// True if a thief would prefer `value` to `other`: less protection, a longer wait for the next rotation, or a census
// that newcomers cannot meet. No suite is worse than another.
bool is_worse(Parameter parameter, std::uint32_t value, std::uint32_t other) noexcept;
// True if an announcement can have this value.
bool is_in_range(Parameter parameter, std::uint32_t value) noexcept;
// The minimum interval nearest to `wanted` that may follow `present` (may_follow).
std::uint32_t next_interval(std::uint32_t present, std::uint32_t wanted) noexcept;

// As in a configuration file: "path_attacker".
const char* parameter_name(Parameter parameter) noexcept;
// As `quorumor keys rotate` takes it: "off", "0.1".
std::string parameter_text(Parameter parameter, std::uint32_t value);
// "--path-attacker on".
std::string rotation_flag(Parameter parameter, std::uint32_t value);
// "minimum.path_attacker = true". Requires: the parameter belongs to the protection.
std::string minimum_line(Parameter parameter, std::uint32_t value);
// "defense on, beta 0.1, epsilon 1e-4", and the path attacker if it is on.
std::string protection_text(const Protection& protection);

}  // namespace quorumor
