// Text as people type, paste and save it. Every parser of a flag, a file, a variable or a route starts here, so that
// they all forgive the same things. Nothing that a peer sends goes through these functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";  // in UTF-8

// Without leading and trailing blanks: ASCII white space, no-break and zero-width spaces, and byte order marks.
std::string_view trim(std::string_view text) noexcept;
std::string_view trim_front(std::string_view text) noexcept;
// Only A to Z change, whatever the locale.
std::string lower_case(std::string_view text);
// A word of a fixed list, such as a log level: trimmed, and in lower case.
std::string word_from(std::string_view text);

// Decimal digits, perhaps with blanks around them, a '+' before them or '_' between them. Leading zeros mean nothing.
std::optional<std::uint64_t> parse_whole_number(std::string_view text) noexcept;
// true, yes, on or 1; false, no, off or 0; in any case.
std::optional<bool> parse_switch(std::string_view text);

// What is wrong with a path that begins with '~' or '$', to follow its name in a message. Empty for other paths.
std::string unexpanded_path_problem(std::string_view path);

// True if the bytes begin with UTF-16's byte order mark. Windows PowerShell's `>` and Notepad's "Unicode" write it.
bool is_utf16(std::string_view bytes) noexcept;
// The content of a text file as UTF-8, without a byte order mark. Text is UTF-8 unless its mark says UTF-16. Returns
// nullopt for malformed UTF-16 and for a zero byte, which UTF-16 without a mark has. The caller's parser checks the
// UTF-8. The result never reallocates, so a caller can wipe the only copy of a secret.
std::optional<std::string> saved_text(std::string_view bytes);

}  // namespace quorumor
