// Checks and repairs UTF-8.
//
// Outside bytes get into text in many places: a handler's output, file names, arguments, a cut at a byte count. So each
// writer of a log, of JSON or of an error message passes its finished text through valid_utf8. Data is never repaired:
// it is refused, or encoded.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace quorumor {

struct Utf8Character {
  char32_t code = 0;
  std::size_t length = 0;  // in bytes; 0 if the text is empty or malformed
};
Utf8Character first_utf8(std::string_view text) noexcept;

// Well-formed UTF-8 without control characters other than tab and newline.
bool is_printable_utf8(std::string_view text) noexcept;

// Replaces each byte that is not part of a well-formed character by '?'. ASCII stays, so JSON keeps its structure.
void repair_utf8(std::span<char> text) noexcept;
std::string valid_utf8(std::string text);

// The first or the last `bytes` bytes, without a character that the cut would split.
std::string_view utf8_start(std::string_view text, std::size_t bytes) noexcept;
std::string_view utf8_end(std::string_view text, std::size_t bytes) noexcept;

}  // namespace quorumor
