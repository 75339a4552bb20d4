#include "base/pattern_advice.h"

namespace quorumor {

std::optional<std::string> advise_on_wildcard(const std::string& pattern) {
  std::string meant;
  for (const char c : pattern) {
    if (c == '*' && meant.ends_with('.')) meant.pop_back();
    meant += c;
  }
  if (meant == pattern) return std::nullopt;
  return "'" + pattern +
         "' is not read as a regular expression, so it needs a dot in the name; if you did not mean a dot, write '" +
         meant + "'";
}

std::optional<std::string> advise_on_regex(const std::string& expression) {
  if (expression.find_first_of("\\[(") != std::string::npos) return std::nullopt;  // its author knows the syntax
  std::string meant;
  for (const char c : expression) {
    if (c == '*' && !meant.ends_with('.')) meant += '.';
    meant += c;
  }
  if (meant == expression) return std::nullopt;
  return "'" + expression +
         "' is read as a regular expression, so * only repeats the character before it; for any text, write '" + meant +
         "'";
}

}  // namespace quorumor
