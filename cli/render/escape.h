// What a member's text may become in a rendered file. No result depends on where the template puts it: none has a
// blank, a quote, a bracket, a separator or a line break, so a value cannot leave its field even without quotes around
// it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quorumor::render {

enum class Format {
  word,  // letters, digits and '_', and after the first character also '.' and '-'; any other text is refused
  json,  // the inside of a JSON string, with \u for all other ASCII characters
};

inline constexpr std::size_t kWordMax = 253;    // bytes
inline constexpr std::size_t kValueMax = 1024;  // bytes before escaping

// Empty if the text is refused.
std::optional<std::string> escape(Format format, std::string_view text);

// False for a name that a resolver takes for another one, such as "web1.", or that has a meaning of its own.
bool is_own_name(std::string_view name);
// One part of a DNS name, in lower case.
bool is_dns_label(std::string_view text);
// Labels with dots between them, short enough to follow another label.
bool is_domain(std::string_view text);

}  // namespace quorumor::render
