// The URI of a key in a PKCS#11 token. An accepted URI is stored and printed, so it must be one word without a PIN.
#include "pki/token/token_uri.h"
#include "base/typed_text.h"
#include "target.h"

using namespace quorumor;

FUZZ_TARGET(token_uri) {
  const auto checked = check_token_uri(as_text(input));
  if (!checked) {
    QUORUMOR_ASSERT(checked.error().message.find("123456") == std::string::npos);  // the seeds' PIN
    return;
  }
  const std::string& uri = checked.value();
  QUORUMOR_ASSERT(is_token_uri(as_text(input)));
  QUORUMOR_ASSERT(std::ranges::all_of(uri, [](char c) { return c > ' ' && c <= '~'; }));
  QUORUMOR_ASSERT(lower_case(uri).find("pin-value") == std::string::npos && uri.find("?pin=") == std::string::npos);
  const auto again = check_token_uri(uri);
  QUORUMOR_ASSERT(again && again.value() == uri);
}
