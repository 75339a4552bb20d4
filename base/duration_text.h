// Durations as text: a whole number and one unit, "500ms", "1s", "2m", "1h". No fractions and no sums, so that each
// text has one meaning.
#pragma once

#include "base/time.h"

#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

// Returns nullopt unless `text` is 1 to 9 digits and ms, s, m or h.
std::optional<Duration> parse_duration(std::string_view text) noexcept;
// In the largest unit that is exact. Durations finer than a millisecond are written in nanoseconds ("1500ns"), which
// parse_duration does not read, because no setting has such a value.
std::string to_text(Duration duration);
// RFC 3339 in UTC, to the millisecond: "2026-01-31T23:59:59.042Z".
std::string to_text_ms(WallTime time);
// The same to the second: "2026-01-31T23:59:59Z".
std::string to_text(WallTime time);

}  // namespace quorumor
