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
// A time that a person gives: a date with the year first (2026-12-31, 2026/12/31, 20261231), which means the last
// second of that day; a date and a time of day ("2026-12-31 18:00", RFC 3339); or Unix seconds. UTC unless an offset
// follows. Empty for any other text, or outside 1970 to 9999.
std::optional<WallTime> parse_time(std::string_view text);
// Why parse_time refuses the text, and what to write; it follows the quoted text.
std::string time_problem(std::string_view text);
// Accepts only RFC 3339, as to_text writes it.
std::optional<WallTime> parse_rfc3339(std::string_view text);

}  // namespace quorumor
