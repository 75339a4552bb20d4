// Durations and wall times as text. The one parser of durations, for flags, files, variables and routes.
#pragma once

#include "base/time.h"

#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

// Numbers with units, largest first, as in Go and systemd: "500ms", "1m30s", "1.5s", "7d", "5 s", "1H", "2 weeks"; or
// "0". A day has 24 hours and a year 365 days. Returns nullopt for a negative duration, for one that is not a multiple
// of `finest`, and for a capital M without hours or seconds, which could mean months.
std::optional<Duration> parse_duration(std::string_view text, Duration finest = 1ms);
// Why parse_duration refuses the text, and what to write; it follows the quoted text: "has no unit; write ...".
std::string duration_problem(std::string_view text, Duration finest = 1ms);
// In the largest unit that is exact, up to hours. Durations finer than a millisecond are written in nanoseconds.
std::string to_text(Duration duration);
// RFC 3339 in UTC, to the millisecond: "2026-01-31T23:59:59.042Z".
std::string to_text_ms(WallTime time);
// The same to the second: "2026-01-31T23:59:59Z".
std::string to_text(WallTime time);

}  // namespace quorumor
