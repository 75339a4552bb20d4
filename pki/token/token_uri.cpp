#include "pki/token/token_uri.h"

#include "base/typed_text.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::string_view kScheme = "pkcs11";
constexpr std::size_t kUriBytesMax = 2000;

// p11-kit accepts any name in the query, so a misspelt attribute would be ignored, and `pin=1234` would be stored.
bool has_known_query(std::string_view uri) {
  for (std::size_t at = uri.find('?'); at != std::string_view::npos; at = uri.find('&', at + 1)) {
    const std::string_view rest = uri.substr(at + 1);
    const bool is_known =
        rest.starts_with("pin-source=") || rest.starts_with("module-name=") || rest.starts_with("module-path=");
    if (!is_known || rest.find_first_of(";?") != std::string_view::npos) return false;
  }
  return true;
}

}  // namespace

bool is_token_uri(std::string_view text) {
  text = trim_front(text);
  return text.find(':') == kScheme.size() && lower_case(text.substr(0, kScheme.size())) == kScheme;
}

Fallible<std::string> check_token_uri(std::string_view text) {
  const std::string_view uri = trim(text);
  if (!is_token_uri(uri)) return misuse("the key must be a PKCS#11 URI, such as " + std::string(kTokenUriExample));
  if (uri.size() > kUriBytesMax) {
    return misuse("the PKCS#11 URI is longer than " + std::to_string(kUriBytesMax) + " bytes; remove attributes");
  }
  if (lower_case(uri).find("pin-value") != std::string::npos) {
    return misuse(
        "the PKCS#11 URI has a pin-value, which other users could read; put the PIN in a file, and add "
        "?pin-source=/PATH instead");
  }
  // p11-kit would silently drop blanks.
  if (!std::ranges::all_of(uri, [](char c) { return c > ' ' && c <= '~'; })) {
    return misuse("the PKCS#11 URI must be one line of ASCII without spaces; percent-encode other bytes, as in %20");
  }
  if (!has_known_query(uri)) {
    return misuse("after '?', a PKCS#11 URI takes only pin-source=, module-name= and module-path=, separated by '&'");
  }
  return std::string(uri);
}

}  // namespace quorumor
