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

inline constexpr std::chrono::milliseconds kEventTtlDefault{60'000};

struct EventOrder {
  std::string name;
  ByteVector payload;  // of any size: the sending code checks it
  std::chrono::milliseconds ttl = kEventTtlDefault;
  bool needs_quorum = false;
};
// {"name": "...", "payload": "...", "payload_encoding": "text" or "base64", "ttl_ms": N, "quorum": true or false}; all
// but the name may be left out. Unknown keys are errors.
Fallible<EventOrder> parse_event(std::string_view body);
std::string event_order_json(const EventOrder& order);
// {"name": ..., "payload": ..., "payload_encoding": ..., "sequence": ..., "sent": ..., "ttl_ms": ..., "mode":
// "signed", "quorum" or "query", "signers": [...]}; `signers` only if several members had to sign.
boost::json::object user_event_json(const Event& event);

// Adds "payload" and "payload_encoding".
void put_payload(boost::json::object& out, Bytes payload);
std::string to_base64(Bytes bytes);
// Accepts only padded base64 (RFC 4648); empty for any other text.
std::optional<ByteVector> from_base64(std::string_view text);

}  // namespace quorumor
