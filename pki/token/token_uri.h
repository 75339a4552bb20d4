// The checks of a PKCS#11 URI (RFC 7512) that need no p11-kit. A URI that passes holds no PIN, so it may be stored and
// printed.
#pragma once

#include "base/failure.h"

#include <string>
#include <string_view>

namespace quorumor {

inline constexpr std::string_view kTokenUriExample = "'pkcs11:token=NAME;object=LABEL'";

// True if the text begins with the scheme, after any blanks.
bool is_token_uri(std::string_view text);
// The URI without surrounding blanks. A failure never quotes the text.
Fallible<std::string> check_token_uri(std::string_view text);

}  // namespace quorumor
