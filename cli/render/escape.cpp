#include "cli/render/escape.h"

#include "base/names.h"
#include "base/utf8.h"

#include <algorithm>

namespace quorumor::render {
namespace {

constexpr std::size_t kDnsLabelMax = 63;
// Browsers load their proxy settings from the host `wpad`.
constexpr std::string_view kReservedNames[] = {"localhost", "ip6-localhost", "ip6-loopback", "wpad"};

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.' || c == '-';
}

bool is_word(std::string_view text) {
  return !text.empty() && text.size() <= kWordMax && text.front() != '.' && text.front() != '-' &&
         std::ranges::all_of(text, is_word_character);
}

template <class Test>
bool all_labels(std::string_view name, const Test& test) {
  for (;;) {
    const std::size_t dot = name.find('.');
    if (!test(name.substr(0, dot))) return false;
    if (dot == std::string_view::npos) return true;
    name.remove_prefix(dot + 1);
  }
}

}  // namespace

std::optional<std::string> escape(Format format, std::string_view text) {
  if (format == Format::word) return is_word(text) ? std::optional<std::string>(text) : std::nullopt;
  if (text.size() > kValueMax || !is_printable_utf8(text)) return std::nullopt;
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  for (const char c : text) {
    const std::size_t byte = static_cast<unsigned char>(c);
    if (is_word_character(c) || byte >= 0x80) {
      out += c;
    } else {
      out.append("\\u00").append({kDigits[byte / 16], kDigits[byte % 16]});
    }
  }
  return out;
}

bool is_own_name(std::string_view name) {
  const auto is_free = [](std::string_view label) {
    return !label.empty() && std::ranges::count(kReservedNames, label) == 0;
  };
  return is_valid_member_name(name) && all_labels(name, is_free);
}

bool is_dns_label(std::string_view text) {
  return is_valid_name(text, false, kDnsLabelMax) && text.find('.') == std::string_view::npos && text.front() != '-' &&
         text.front() != '_' && text.back() != '-';
}

bool is_domain(std::string_view text) {
  return text.size() < kWordMax - kDnsLabelMax && all_labels(text, is_dns_label);
}

}  // namespace quorumor::render
