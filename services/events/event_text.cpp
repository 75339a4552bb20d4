#include "services/events/event_text.h"

#include "base/duration_text.h"
#include "services/operations/notice.h"
#include "services/operations/payload_text.h"

namespace quorumor {

api::UserEvent user_event_of(const Delivery& event, const char* mode) {
  const auto [payload, encoding] = encode_payload(event.payload);
  api::UserEvent out{.name = event.topic,
                     .payload = payload,
                     .payload_encoding = encoding,
                     .sequence = api::U64(event.sequence.value),
                     .sent = to_text_ms(event.sent_at),
                     .ttl_ms = event.ttl.count(),
                     .mode = mode};
  const Principal& sender = sender_of(event);
  if (!sender.roles.empty()) out.from_roles = sender.roles;
  if (!sender.zone.empty()) out.from_zone = sender.zone;
  if (event.needs_quorum || !event.signers.empty()) out.signers = event.signers;
  if (!event.zone.empty()) out.zone = event.zone;
  if (!event.origin_pool.empty()) out.origin_pool = event.origin_pool;
  if (!event.gateway.empty()) out.gateway = event.gateway;
  if (!event.large) return out;
  out.payload_encoding = "omitted";
  out.size = event.large->size();
  out.root = to_hex(event.manifest.root);
  return out;
}

std::string payload_summary(const Delivery& event) {
  const std::size_t size = event.data().size();
  return " (" + std::to_string(size) + (size == 1 ? " byte" : " bytes") +
         (event.large ? ", root " + to_hex(event.manifest.root) : "") + ")";
}

}  // namespace quorumor
