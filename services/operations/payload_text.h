// Payloads in JSON strings.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"
#include "services/operations/fields.h"

namespace quorumor {

// A payload as a JSON string, and its encoding: "text" if it is printable, otherwise "base64".
std::pair<std::string, std::string> encode_payload(Bytes payload);
// Decodes the text of the field `field`, whose encoding is in the field of that name with "_encoding".
Fallible<ByteVector> decode_field(const std::string& field, const std::string& text,
                                  const api::Omittable<api::Text>& encoding);

}  // namespace quorumor
