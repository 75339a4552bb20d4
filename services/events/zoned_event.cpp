#include "services/events/zoned_event.h"

#include "base/assert.h"
#include "base/codec.h"
#include "services/events/event_rules.h"
#include "wire/event_names.h"

namespace quorumor {

ByteVector encode_zoned_event(const ZonedEvent& event) {
  ByteArray<limits::kEventPayload> buffer;
  Writer out(buffer);
  out.bytes8(as_bytes(event.zone));
  out.bytes8(as_bytes(event.name));
  out.u8(event.manifest ? 1 : 0);
  if (event.manifest) {
    out.raw(encode_manifest(*event.manifest));
  } else {
    out.raw(event.payload);
  }
  QUORUMOR_ASSERT(!out.failed());
  return to_vector(out.finish());
}

std::optional<ZonedEvent> decode_zoned_event(Bytes bytes) noexcept {
  Reader in(bytes);
  ZonedEvent out;
  out.zone = as_text(in.bytes8());
  out.name = as_text(in.bytes8());
  const std::uint8_t form = in.u8();
  const Bytes rest = in.raw(in.left());
  if (in.failed() || form > 1 || bytes.size() > limits::kEventPayload) return std::nullopt;
  if (!is_valid_name(out.zone) || !is_event_name(out.name) || is_own_name(out.name)) return std::nullopt;
  if (form == 0) {
    out.payload = rest;
    return out;
  }
  out.manifest = decode_manifest(rest);
  return out.manifest ? std::optional(out) : std::nullopt;
}

}  // namespace quorumor
