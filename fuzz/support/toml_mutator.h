// Changes a TOML text line by line, so that the text stays TOML. Changes of bytes hardly ever write a known key with a
// plausible value under the key's table, and so they hardly ever get past the parser to the settings.
#pragma once

#include "message_mutator.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

namespace quorumor::fuzz {

struct TomlKey {
  std::string head;  // "[table]" or "[[table]]"; empty: the top of the file
  std::string name;
  std::string takes;  // describes the values; the mutator tries each of its words as a value
};

// Of each type that some key takes: usual values, extreme values, and values that are nearly right.
inline std::string some_toml_value(const TomlKey& key, Draw& draw) {
  // clang-format off
  static constexpr const char* kValues[] = {
      "0", "1", "3", "64", "+7", "-1", "100000", "18446744073709551615", "0.1", "0.3", "1e-6", "1e+6", "0x10", "nan",
      "true", "false", "[]", "[1]", "{}", "{a = 1}", "1979-05-27", R"(["a", "b"])", R"([""])"};
  static constexpr const char* kTexts[] = {
      "", "0s", "1500us", "50ms", "5s", "90s", "2h", "9999h", "-5s", "0%", "20%", "60%", "101%", "-1%",
      "all", "none", "n1", "n1..n3, n9", "n3..n1", "n99999", "2 random", "999 random", "2 observers of n1",
      "1..2", "2..1", "< 1", "<= 1", "> 0", ">= 0", "= 1",
      "192.0.2.1:7947", "0.0.0.0:0", "[::]:1", "[fe80::1]:1", "host:1", "_q._udp.test", "10.1.0.0/16",
      "/a/path", "user:deploy", "deploy.*", "\\u0000"};
  // clang-format on
  const std::size_t what = draw.below(4);
  if (what == 0) return kValues[draw.below(std::size(kValues))];
  std::string text = kTexts[draw.below(std::size(kTexts))];
  if (what == 1 && !key.takes.empty()) {
    static constexpr std::string_view kGaps = " ,;:\"`()";
    const std::size_t begin = key.takes.find_last_of(kGaps, draw.below(key.takes.size())) + 1;
    text = key.takes.substr(begin, key.takes.find_first_of(kGaps, begin) - begin);
    if (!text.empty() && text.find_first_not_of("0123456789") == std::string::npos) return text;
  }
  return draw.below(8) == 0 ? "[\"" + text + "\"]" : '"' + text + '"';
}

class TomlLines {
 public:
  explicit TomlLines(std::string_view text) {
    while (!text.empty()) {
      const std::size_t end = std::min(text.find('\n'), text.size());
      lines_.emplace_back(text.substr(0, end));
      text.remove_prefix(std::min(end + 1, text.size()));
    }
  }

  // In the last table with the key's head, or in a new table.
  void set(const TomlKey& key, const std::string& value) {
    auto first = lines_.begin();
    if (!key.head.empty()) {
      if (std::find(lines_.begin(), lines_.end(), key.head) == lines_.end()) lines_.push_back(key.head);
      first = std::find(lines_.rbegin(), lines_.rend(), key.head).base();
    }
    const std::string start = key.name + " = ";
    auto at = std::find_if(first, lines_.end(),
                           [&](const std::string& line) { return line.starts_with(start) || line.starts_with('['); });
    if (at != lines_.end() && at->starts_with(start)) at = lines_.erase(at);
    lines_.insert(at, start + value);
  }

  // Empties the lines that the problems name as "FILE:LINE:".
  void clear(const std::vector<std::string>& problems) {
    for (const std::string& problem : problems) {
      if (!problem.starts_with("FILE:")) continue;
      const std::size_t line = std::strtoul(&problem[std::strlen("FILE:")], nullptr, 10);
      if (line >= 1 && line <= lines_.size()) lines_[line - 1].clear();
    }
  }

  void change(std::span<const TomlKey> keys, Draw& draw) {
    TomlKey key = keys[draw.below(keys.size())];
    const std::size_t what = draw.below(16);
    if (what < 3 && !lines_.empty()) {
      lines_.erase(lines_.begin() + static_cast<std::ptrdiff_t>(draw.below(lines_.size())));
      return;
    }
    if (what == 3) key.head = keys[draw.below(keys.size())].head;
    if (what == 4) lines_.push_back(key.head);
    set(key, some_toml_value(key, draw));
  }

  std::string text() const {
    std::string out;
    for (const std::string& line : lines_) out += line.empty() ? "" : line + "\n";
    return out;
  }

 private:
  std::vector<std::string> lines_;
};

}  // namespace quorumor::fuzz
