#include "base/utf8.h"

namespace quorumor {
namespace {

// The bytes of the sequence that `first` begins, and the least value that needs so many: 0 for no first byte.
struct Lead {
  int length = 0;
  char32_t least = 0;
  char32_t bits = 0;
};
Lead lead_of(unsigned char first) noexcept {
  if (first < 0x80) return {1, 0, first};
  if ((first & 0xe0) == 0xc0) return {2, 0x80, first & 0x1fU};
  if ((first & 0xf0) == 0xe0) return {3, 0x800, first & 0x0fU};
  if ((first & 0xf8) == 0xf0) return {4, 0x10000, first & 0x07U};
  return {};
}

bool is_continuation(char byte) noexcept { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

constexpr std::size_t kContinuationsMax = 3;

struct Decoded {
  char32_t code = 0;
  std::size_t length = 0;  // 0: malformed
};

// Requires: `text` is not empty.
Decoded decode_first(std::string_view text) noexcept {
  const Lead lead = lead_of(static_cast<unsigned char>(text.front()));
  const auto length = static_cast<std::size_t>(lead.length);
  if (length == 0 || text.size() < length) return {};
  char32_t c = lead.bits;
  for (std::size_t i = 1; i < length; ++i) {
    if (!is_continuation(text[i])) return {};
    c = (c << 6) | (static_cast<unsigned char>(text[i]) & 0x3fU);
  }
  const bool is_surrogate = c >= 0xd800 && c <= 0xdfff;
  return c < lead.least || is_surrogate || c > 0x10ffff ? Decoded{} : Decoded{c, length};
}

bool is_printable(char32_t c) noexcept {
  return c == '\t' || c == '\n' || (c >= 0x20 && (c < 0x7f || c >= 0xa0));  // not C0, DEL or C1
}

}  // namespace

bool is_printable_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    const Decoded first = decode_first(text);
    if (first.length == 0 || !is_printable(first.code)) return false;
    text.remove_prefix(first.length);
  }
  return true;
}

void repair_utf8(std::span<char> text) noexcept {
  while (!text.empty()) {
    const bool is_ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t length = is_ascii ? 1 : decode_first({text.data(), text.size()}).length;
    if (length == 0) text.front() = '?';
    text = text.subspan(length == 0 ? 1 : length);
  }
}

std::string valid_utf8(std::string text) {
  repair_utf8(text);
  return text;
}

std::string_view utf8_start(std::string_view text, std::size_t bytes) noexcept {
  if (text.size() <= bytes) return text;
  for (std::size_t i = 0; i < kContinuationsMax && bytes > 0 && is_continuation(text[bytes]); ++i) --bytes;
  return text.substr(0, bytes);
}

std::string_view utf8_end(std::string_view text, std::size_t bytes) noexcept {
  if (text.size() <= bytes) return text;
  text.remove_prefix(text.size() - bytes);
  for (std::size_t i = 0; i < kContinuationsMax && !text.empty() && is_continuation(text.front()); ++i) {
    text.remove_prefix(1);
  }
  return text;
}

}  // namespace quorumor
