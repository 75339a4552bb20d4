#include "base/typed_text.h"

#include <boost/locale/utf.hpp>

#include <cstring>
#include <iterator>
#include <limits>

namespace quorumor {
namespace {

// After ASCII: no-break space, narrow no-break space, zero-width space.
constexpr std::string_view kBlanks[] = {" ",  "\t",       "\r",           "\n",           "\v",
                                        "\f", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x8b", kByteOrderMark};

constexpr std::string_view kLittleEndianMark = "\xff\xfe", kBigEndianMark = "\xfe\xff";

std::optional<std::string> from_utf16(std::string_view bytes) {
  namespace utf = boost::locale::utf;
  const std::size_t high = bytes.starts_with(kLittleEndianMark) ? 1 : 0;
  std::u16string units(bytes.size() / 2 - 1, u'\0');
  for (std::size_t i = 0; i < units.size(); ++i) {
    const std::string_view pair = bytes.substr(2 * i + 2, 2);
    units[i] = static_cast<char16_t>(static_cast<unsigned char>(pair[high]) << 8U |
                                     static_cast<unsigned char>(pair[1 - high]));
  }
  std::string out;
  out.reserve(3 * units.size());
  bool is_valid = bytes.size() % 2 == 0;
  for (auto at = units.cbegin(); is_valid && at != units.cend();) {
    const utf::code_point code = utf::utf_traits<char16_t>::decode(at, units.cend());
    is_valid = code != 0 && utf::is_valid_codepoint(code);
    if (is_valid) utf::utf_traits<char>::encode(code, std::back_inserter(out));
  }
  ::explicit_bzero(units.data(), units.size() * sizeof(char16_t));
  if (is_valid) return out;
  ::explicit_bzero(out.data(), out.size());
  return std::nullopt;
}

}  // namespace

std::string_view trim_front(std::string_view text) noexcept {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
    }
  }
  return text;
}

std::string_view trim(std::string_view text) noexcept {
  text = trim_front(text);
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

std::string word_from(std::string_view text) { return lower_case(trim(text)); }

std::optional<std::uint64_t> parse_whole_number(std::string_view text) noexcept {
  text = trim(text);
  if (text.starts_with('+')) text.remove_prefix(1);
  std::uint64_t out = 0;
  bool is_after_digit = false;
  for (const char c : text) {
    const bool is_separator = c == '_' && is_after_digit;
    is_after_digit = !is_separator;
    if (is_separator) continue;
    if (c < '0' || c > '9') return std::nullopt;
    const auto digit = static_cast<std::uint64_t>(c - '0');
    if (out > (std::numeric_limits<std::uint64_t>::max() - digit) / 10) return std::nullopt;
    out = out * 10 + digit;
  }
  return is_after_digit ? std::optional(out) : std::nullopt;
}

std::optional<bool> parse_switch(std::string_view text) {
  const std::string word = word_from(text);
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return std::nullopt;
}

std::string unexpanded_path_problem(std::string_view path) {
  if (!path.starts_with('~') && !path.starts_with('$')) return {};
  return std::string("begins with '") + path.front() + "', which only a shell expands; write the full path";
}

bool is_utf16(std::string_view bytes) noexcept {
  return bytes.starts_with(kLittleEndianMark) || bytes.starts_with(kBigEndianMark);
}

std::optional<std::string> saved_text(std::string_view bytes) {
  if (is_utf16(bytes)) return from_utf16(bytes);
  if (bytes.find('\0') != std::string_view::npos) return std::nullopt;
  while (bytes.starts_with(kByteOrderMark)) bytes.remove_prefix(kByteOrderMark.size());
  return std::string(bytes);
}

}  // namespace quorumor
