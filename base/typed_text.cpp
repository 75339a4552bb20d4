#include "base/typed_text.h"

#include <algorithm>
#include <limits>

namespace quorumor {
namespace {

// After ASCII: no-break space, narrow no-break space, zero-width space.
constexpr std::string_view kBlanks[] = {" ",  "\t",       "\r",           "\n",           "\v",
                                        "\f", "\xc2\xa0", "\xe2\x80\xaf", "\xe2\x80\x8b", kByteOrderMark};

enum class ByteOrder : std::uint8_t { none, little, big };

char32_t unit_at(std::string_view bytes, std::size_t at, ByteOrder order) noexcept {
  const char32_t first = static_cast<unsigned char>(bytes[at]), second = static_cast<unsigned char>(bytes[at + 1]);
  return order == ByteOrder::little ? first | (second << 8U) : (first << 8U) | second;
}

ByteOrder utf16_order(std::string_view bytes) noexcept {
  constexpr std::size_t kSampleBytes = 16;
  if (bytes.starts_with("\xff\xfe")) return ByteOrder::little;
  if (bytes.starts_with("\xfe\xff")) return ByteOrder::big;
  if (bytes.size() < kSampleBytes) return ByteOrder::none;
  for (const ByteOrder order : {ByteOrder::little, ByteOrder::big}) {
    bool is_ascii = true;
    for (std::size_t at = 0; at < kSampleBytes; at += 2) {
      const char32_t unit = unit_at(bytes, at, order);
      is_ascii = is_ascii && unit >= '\t' && unit < 0x7f;
    }
    if (is_ascii) return order;
  }
  return ByteOrder::none;
}

void append_utf8(std::string& out, char32_t c) {
  constexpr char32_t kLeads[] = {0, 0xc0, 0xe0, 0xf0};
  const unsigned more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
  out += static_cast<char>(kLeads[more] | (c >> (6 * more)));
  for (unsigned i = more; i > 0; --i) out += static_cast<char>(0x80U | ((c >> (6 * (i - 1))) & 0x3fU));
}

// Calls `take` for each character; false if the bytes are malformed.
template <class Take>
bool read_utf16(std::string_view bytes, ByteOrder order, Take take) {
  if (bytes.size() % 2 != 0) return false;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    char32_t c = unit_at(bytes, at, order);
    if ((c & 0xf800U) == 0xd800) {
      at += 2;
      const char32_t low = at < bytes.size() ? unit_at(bytes, at, order) : 0;
      if (c >= 0xdc00 || (low & 0xfc00U) != 0xdc00) return false;
      c = 0x10000 + ((c & 0x3ffU) << 10U) + (low & 0x3ffU);
    }
    if (at != 0 || c != 0xfeff) take(c);
  }
  return true;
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

bool is_utf16(std::string_view bytes) noexcept { return utf16_order(bytes) != ByteOrder::none; }

std::optional<std::string> saved_text(std::string_view bytes) {
  const ByteOrder order = utf16_order(bytes);
  if (order == ByteOrder::none) {
    return std::string(bytes.substr(bytes.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0));
  }
  if (!read_utf16(bytes, order, [](char32_t) {})) return std::nullopt;
  std::string out;
  out.reserve(bytes.size() / 2 * 3);
  read_utf16(bytes, order, [&out](char32_t c) { append_utf8(out, c); });
  return out;
}

}  // namespace quorumor
