// The names that members, zones, roles and cluster labels may have. Lower case, so that two names cannot differ by case
// alone; no spaces or control characters, so that a name can go into a log line as it is.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::size_t kNameMax = 64;         // characters
inline constexpr std::size_t kMemberNameMax = 253;  // as long as a host name

// 1 to 64 characters of [a-z0-9._-].
constexpr bool is_valid_name(std::string_view text, bool slash_allowed = false, std::size_t most = kNameMax) noexcept {
  if (text.empty() || text.size() > most) return false;
  for (const char c : text) {
    const bool ok = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-' ||
                    (slash_allowed && c == '/');
    if (!ok) return false;
  }
  return true;
}
// A label may also contain '/': `prod/dc1`.
constexpr bool is_valid_label(std::string_view text) noexcept { return is_valid_name(text, true); }
constexpr bool is_valid_member_name(std::string_view text) noexcept {
  return is_valid_name(text, false, kMemberNameMax);
}
// A member's name from a host name or from typed text: without surrounding white space or a final dot, and in lower
// case. The result may still be invalid.
std::string member_name_from(std::string_view text);

}  // namespace quorumor
