// Small helpers for messages and for parsing arguments.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// Replaces control characters by '?', so that a path or another node's text cannot forge a line.
inline std::string one_line(std::string text) {
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  }
  return text;
}

// "a, b, c".
inline std::string comma_list(const std::vector<std::string>& words) {
  std::string out;
  for (const std::string& word : words) out += (out.empty() ? "" : ", ") + word;
  return out;
}

// Returns nullopt unless `text` is only decimal digits, and their value fits.
template <std::unsigned_integral T>
std::optional<T> parse_unsigned(std::string_view text) noexcept {
  T out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(out) : std::nullopt;
}

}  // namespace quorumor
