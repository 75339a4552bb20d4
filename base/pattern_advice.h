// Rules and invitations take wildcards (web-*), and filters take regular expressions (web-.*). Each form is valid in
// the other syntax, where it matches other names than were meant. These functions word a warning for that mistake.
#pragma once

#include <optional>
#include <string>

namespace quorumor {

// Empty unless the wildcard pattern looks like a regular expression.
std::optional<std::string> advise_on_wildcard(const std::string& pattern);
// Empty unless the regular expression looks like a wildcard pattern.
std::optional<std::string> advise_on_regex(const std::string& expression);

}  // namespace quorumor
