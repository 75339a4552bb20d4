// Text tables: aligned columns, two spaces apart, no trailing spaces.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace quorumor {

using Row = std::vector<std::string>;

// Requires: every row has as many cells as the header. Control characters in cells are shown as '?', so that text from
// other nodes cannot move a terminal's cursor.
std::string render_table(const Row& header, const std::vector<Row>& rows);
// Keeps valid UTF-8 if the locale is UTF-8. Each byte of anything else, and of control characters, becomes '?'.
std::string printable(std::string text);

// "0s", "59s", "3m12s", "2h05m", "4d03h": two units, rounded down. Negative counts as 0.
std::string format_age(std::int64_t milliseconds);
// "312 B", "4.7 kB", "1.2 GB": powers of 1000.
std::string format_bytes(std::uint64_t bytes);

}  // namespace quorumor
