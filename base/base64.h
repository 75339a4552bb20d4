// Padded base64 (RFC 4648, section 4), for binary payloads in JSON.
#pragma once

#include "base/bytes.h"

namespace quorumor {

std::string encode_base64(Bytes bytes);
// Returns nullopt for any text that encode_base64 does not write.
std::optional<ByteVector> decode_base64(std::string_view text);

}  // namespace quorumor
