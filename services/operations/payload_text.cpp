#include "services/operations/payload_text.h"

#include "base/base64.h"
#include "base/utf8.h"

namespace quorumor {

std::pair<std::string, std::string> encode_payload(Bytes payload) {
  if (is_printable_utf8(as_text(payload))) return {std::string(as_text(payload)), "text"};
  return {encode_base64(payload), "base64"};
}

Fallible<ByteVector> decode_field(const std::string& field, const std::string& text,
                                  const api::Omittable<api::Text>& encoding) {
  if (encoding.value_or("text") == "text") return to_vector(as_bytes(text));
  if (*encoding != "base64") return misuse('"' + field + R"(_encoding" must be "text" or "base64")");
  auto bytes = decode_base64(text);
  if (!bytes) return misuse('"' + field + "\" is not base64 (RFC 4648, padded)");
  return std::move(*bytes);
}

}  // namespace quorumor
