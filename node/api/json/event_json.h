// User events in the admin API's JSON, in both directions. A printable payload is a JSON string; any other is base64,
// and "payload_encoding" says which.
#pragma once

#include "base/failure.h"
#include "base/utf8.h"
#include "membership/parts/output.h"

#include <boost/json/object.hpp>

#include <string>
#include <string_view>

namespace quorumor {

// {"name": ..., "payload": ..., "payload_encoding": ..., "sequence": ..., "sent": ..., "ttl_ms": ..., "mode":
// "signed", "quorum" or "query", "signers": [...]}; `signers` only if several members had to sign.
boost::json::object user_event_json(const Event& event);

// Adds "payload" and "payload_encoding".
void put_payload(boost::json::object& out, Bytes payload);
std::string to_base64(Bytes bytes);
// Accepts only padded base64 (RFC 4648); empty for any other text.
std::optional<ByteVector> from_base64(std::string_view text);

}  // namespace quorumor
