// An application's event, query or message in the event stream and in the log.
#pragma once

#include "membership/parts/results/output.h"
#include "services/operations/fields.h"

namespace quorumor {

namespace api {
// A printable payload has the encoding "text", any other "base64". `mode` is "signed", "quorum", "query" or
// "message". A large payload has the encoding "omitted", and its `size` and `root` instead. `zone` is
// the only zone that gets the event. An event of another pool has `origin_pool`, and the `gateway` that forwarded it.
// `from_roles` and `from_zone` are from the sender's credential.
QUORUMOR_JSON_OBJECT(UserEvent, (Text, name), (Text, payload), (Text, payload_encoding), (U64, sequence), (Text, sent),
                     (Integer, ttl_ms), (Text, mode), (Omittable<Texts>, signers), (Omittable<Count>, size),
                     (Omittable<Text>, root), (Omittable<Text>, zone), (Omittable<Text>, origin_pool),
                     (Omittable<Text>, gateway), (Omittable<Texts>, from_roles), (Omittable<Text>, from_zone));
}  // namespace api

api::UserEvent user_event_of(const Delivery& event, const char* mode);
// " (5 bytes)". The payload is the application's: it may be secret, and it is not for logs.
std::string payload_summary(const Delivery& event);

}  // namespace quorumor
