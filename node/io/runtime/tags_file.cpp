#include "node/io/runtime/tags_file.h"

#include <algorithm>

namespace quorumor {
namespace {

// "set KEY VALUE" or "delete KEY"; false: neither.
bool read_change(std::string_view line, TagChanges& out) {
  const std::size_t first = line.find(' ');
  if (first == std::string_view::npos) return false;
  const std::string_view verb = line.substr(0, first), rest = line.substr(first + 1);
  const std::size_t second = verb == "set" ? rest.find(' ') : rest.size();
  if (second == std::string_view::npos) return false;
  const std::string_view key = rest.substr(0, second);
  const std::string_view value = rest.substr(std::min(rest.size(), second + 1));
  if (!is_tag_key(key) || !is_tag_value(value) || (verb != "set" && verb != "delete")) return false;
  out[std::string(key)] = verb == "set" ? std::optional(std::string(value)) : std::nullopt;
  return true;
}

}  // namespace

std::string encode_tag_changes(const TagChanges& changes) {
  std::string out;
  for (const auto& [key, value] : changes) out += value ? "set " + key + " " + *value + "\n" : "delete " + key + "\n";
  return out;
}

std::optional<TagChanges> decode_tag_changes(std::string_view text) {
  TagChanges out;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    if (end == std::string_view::npos || !read_change(text.substr(0, end), out)) return std::nullopt;
    text.remove_prefix(end + 1);
  }
  return out;
}

}  // namespace quorumor
