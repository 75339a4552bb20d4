#include "services/payloads/operations.h"

#include "services/operations/route_of.h"
#include "services/payloads/payloads.h"

namespace quorumor {
namespace {

std::vector<Gauge> payload_gauges(const Services& services) {
  const std::vector<PayloadView> payloads = services.get<Payloads>().views();
  std::size_t held = 0;
  for (const PayloadView& payload : payloads) held += payload.held;
  return {{"payloads", "Large payloads that this node holds or fetches.", payloads.size()},
          {"payload_bytes", "Bytes of large payloads that this node holds.", held}};
}

}  // namespace

api::HeldPayloads GetPayloads::read(const Services& services) {
  const auto convert = [](const PayloadView& view) {
    return api::Received<api::HeldPayload>{
        {to_hex(view.manifest.root), view.manifest.size, view.member, view.is_own, view.held, view.uploaded}};
  };
  return api::list_of(services.get<Payloads>().views(), convert);
}

Fallible<void> GetPayload::validate() {
  const auto given = array_from_hex<sizeof(Digest)>(root);
  if (!given) return misuse("root must be 64 hexadecimal digits");
  digest = *given;
  return success();
}

Fallible<Payload> GetPayload::read(const Services& services) const {
  if (Payload payload = services.get<Payloads>().find(digest)) return payload;
  return not_found("this node does not hold all of that payload; it may have expired or been evicted");
}

const ServiceInterface& payloads_interface() {
  static const ServiceInterface offered{.routes = {route_of<GetPayloads>(), route_of<GetPayload>()},
                                        .gauges = payload_gauges};
  return offered;
}

}  // namespace quorumor
