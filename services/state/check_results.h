// The results of one member's health checks, and their encoding (docs/protocol/data.md).
#pragma once

#include "base/names.h"
#include "base/payload.h"
#include "membership/parts/results/report.h"

#include <map>
#include <optional>

namespace quorumor {

// The protocol fixes these limits, so that the largest results fit into one datagram with the signed head of the state.
inline constexpr std::size_t kChecksMax = 16;
inline constexpr std::size_t kCheckNameMax = 32;  // characters
// Each result is encoded as `name length u8 | name | passing u8`, ascending by name.
inline constexpr std::size_t kCheckResultsSizeMax = kChecksMax * (1 + kCheckNameMax + 1);

inline constexpr const char* kCheckNameRule = "1 to 32 characters of a-z, 0-9, '.', '_' and '-'";
constexpr bool is_check_name(std::string_view name) noexcept {
  return is_valid_name(name, /*slash_allowed=*/false, kCheckNameMax);
}

// Null if there are no results. Requires: at most kChecksMax results, with valid names.
Payload encode_check_results(const CheckResults& results);
// Empty if the bytes are malformed or exceed a limit.
std::optional<CheckResults> decode_check_results(Bytes bytes);

}  // namespace quorumor
