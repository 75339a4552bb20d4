#include "cli/common/table.h"

#include "base/assert.h"
#include "base/typed_text.h"
#include "base/utf8.h"

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <cwchar>

namespace quorumor {
namespace {

constexpr std::size_t kGap = 2;

bool is_utf8_locale() {
  for (const char* const name : {"LC_ALL", "LC_CTYPE", "LANG"}) {
    const char* const value = std::getenv(name);
    if (value == nullptr || *value == '\0') continue;
    const std::string locale = lower_case(value);
    return locale.find("utf-8") != std::string::npos || locale.find("utf8") != std::string::npos;
  }
  return false;
}

// Line separators and the controls of writing direction are hidden too: they could make a row read as another.
Utf8Character first_character(std::string_view text) noexcept {
  const Utf8Character first = first_utf8(text);
  const char32_t c = first.code;
  if (c < 0x20 || !is_printable_utf8(text.substr(0, first.length))) return {};
  const bool reorders =
      c == 0x61c || c == 0x200e || c == 0x200f || (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
  return reorders ? Utf8Character{} : first;
}

// Nearly all cells are like this, and need no look at the locale.
bool is_plain_ascii(std::string_view text) noexcept {
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

// A terminal's columns for a result of printable(). Without the C.UTF-8 locale, each character counts as one.
std::size_t columns_of(std::string_view text) {
  if (is_plain_ascii(text)) return text.size();
  static const locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = ::uselocale(utf8);
  std::size_t out = 0;
  while (!text.empty()) {
    const Utf8Character c = first_character(text);
    const int width = ::wcwidth(static_cast<wchar_t>(c.code));
    out += width < 0 ? 1 : static_cast<std::size_t>(width);
    text.remove_prefix(std::max<std::size_t>(c.length, 1));
  }
  ::uselocale(before);
  return out;
}

void append_row(std::string& out, const Row& row, const std::vector<std::size_t>& widths) {
  for (std::size_t i = 0; i < row.size(); ++i) {
    const std::string cell = printable(row[i]);
    out += cell;
    if (i + 1 < row.size()) out.append(widths[i] - columns_of(cell) + kGap, ' ');
  }
  out.erase(out.find_last_not_of(' ') + 1);  // of empty cells at the end
  out += '\n';
}

}  // namespace

std::string printable(std::string text) {
  if (is_plain_ascii(text)) return text;
  const bool shows_utf8 = is_utf8_locale();
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t bytes = first_character(std::string_view(text).substr(at)).length;
    if (bytes == 1 || (bytes > 1 && shows_utf8)) {
      at += bytes;
    } else {
      text[at++] = '?';
    }
  }
  return text;
}

std::string render_table(const Row& header, const std::vector<Row>& rows) {
  std::vector<std::size_t> widths;
  for (const std::string& cell : header) widths.push_back(columns_of(printable(cell)));
  for (const Row& row : rows) {
    QUORUMOR_ASSERT(row.size() == header.size());
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], columns_of(printable(row[i])));
  }
  std::string out;
  append_row(out, header, widths);
  for (const Row& row : rows) append_row(out, row, widths);
  return out;
}

std::string format_age(std::int64_t milliseconds) {
  const long long seconds = std::max<long long>(milliseconds, 0) / 1000;
  char out[48];
  if (seconds < 60) {
    std::snprintf(out, sizeof out, "%llds", seconds);
  } else if (seconds < 3600) {
    std::snprintf(out, sizeof out, "%lldm%02llds", seconds / 60, seconds % 60);
  } else if (seconds < 86'400) {
    std::snprintf(out, sizeof out, "%lldh%02lldm", seconds / 3600, seconds / 60 % 60);
  } else {
    std::snprintf(out, sizeof out, "%lldd%02lldh", seconds / 86'400, seconds / 3600 % 24);
  }
  return out;
}

std::string format_bytes(std::uint64_t bytes) {
  static constexpr const char* kUnits[] = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};
  if (bytes < 1000) return std::to_string(bytes) + " B";
  std::size_t unit = 0;
  std::uint64_t tenths = bytes;  // tenths of kUnits[unit] once unit > 0
  for (bool first = true; first || tenths >= 10'000; first = false) {
    tenths /= first ? 100 : 1000;
    ++unit;
  }
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " " + kUnits[unit];
}

}  // namespace quorumor
