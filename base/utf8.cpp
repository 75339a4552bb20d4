#include "base/utf8.h"

#include <boost/locale/utf.hpp>

namespace quorumor {
namespace {

namespace utf = boost::locale::utf;

bool is_continuation(char byte) noexcept { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

constexpr std::size_t kContinuationsMax = 3;

bool is_printable(char32_t c) noexcept {
  return c == '\t' || c == '\n' || (c >= 0x20 && (c < 0x7f || c >= 0xa0));  // not C0, DEL or C1
}

}  // namespace

Utf8Character first_utf8(std::string_view text) noexcept {
  const char* end = text.data();
  const utf::code_point code = utf::utf_traits<char>::decode(end, text.data() + text.size());
  if (!utf::is_valid_codepoint(code)) return {};
  return {code, static_cast<std::size_t>(end - text.data())};
}

bool is_printable_utf8(std::string_view text) noexcept {
  while (!text.empty()) {
    const Utf8Character first = first_utf8(text);
    if (first.length == 0 || !is_printable(first.code)) return false;
    text.remove_prefix(first.length);
  }
  return true;
}

void repair_utf8(std::span<char> text) noexcept {
  while (!text.empty()) {
    const bool is_ascii = static_cast<unsigned char>(text.front()) < 0x80;
    const std::size_t length = is_ascii ? 1 : first_utf8({text.data(), text.size()}).length;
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
