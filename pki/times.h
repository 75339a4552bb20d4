// Times in text: RFC 3339 in UTC, whole seconds, "2026-12-31T23:59:59Z".
#pragma once

#include "base/duration_text.h"

#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

// The latest time that a credential can contain: the end of the year 9999.
inline constexpr std::int64_t kLatestSecond = 253'402'300'799;

WallTime wall_now();
// Accepts RFC 3339 as above, or Unix seconds. Empty for any other text, or outside 1970 to 9999.
std::optional<WallTime> parse_time(std::string_view text);
// Accepts only RFC 3339, as to_text writes it.
std::optional<WallTime> parse_rfc3339(std::string_view text);

}  // namespace quorumor
