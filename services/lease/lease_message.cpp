#include "services/lease/lease_message.h"

#include "base/codec.h"
#include "base/names.h"

namespace quorumor {

ByteVector encode_lease_message(const LeaseMessage& message) {
  ByteVector encoded(1 + 8 + message.view.size() + 4 + 1 + message.scope.role.size() + 1 + message.scope.zone.size());
  Writer out(encoded);
  out.u8(static_cast<std::uint8_t>(message.kind));
  out.u64(message.nonce);
  out.raw(message.view);
  out.u32(static_cast<std::uint32_t>(message.lease.count()));
  out.bytes8(as_bytes(message.scope.role));
  out.bytes8(as_bytes(message.scope.zone));
  return encoded;
}

std::optional<LeaseMessage> decode_lease_message(Bytes encoded) {
  Reader in(encoded);
  LeaseMessage message{.kind = LeaseMessage::Kind{in.u8()}};
  if (message.kind < LeaseMessage::Kind::ask || message.kind > LeaseMessage::Kind::age) return std::nullopt;
  message.nonce = in.u64();
  message.view = in.array<32>();
  message.lease = std::chrono::milliseconds{in.u32()};
  for (std::string* const name : {&message.scope.role, &message.scope.zone}) {
    *name = as_text(in.bytes8());
    if (!name->empty() && !is_valid_name(*name)) return std::nullopt;
  }
  if (!in.finish()) return std::nullopt;
  return message;
}

}  // namespace quorumor
