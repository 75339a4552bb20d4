#include "services/calls/call_message.h"

#include "base/codec.h"
#include "wire/event_names.h"

#include <algorithm>

namespace quorumor {

Bytes encode_call_message(const CallMessage& message, CallMessageBuffer& buffer) noexcept {
  using Type = CallMessage::Type;
  Writer out(buffer);
  out.u8(static_cast<std::uint8_t>(message.type));
  if (message.type == Type::request || message.type == Type::answer || message.is_signal()) {
    out.u64(message.id);
    out.u32(message.size);
  }
  if (message.type == Type::request) {
    out.u32(static_cast<std::uint32_t>(message.timeout.count()));
    out.u32(message.gap_us);
    out.bytes8(as_bytes(message.name));
  }
  if (message.type == Type::answer) out.u8(static_cast<std::uint8_t>(message.ending));
  out.raw(message.data);
  return out.finish();
}

std::optional<CallMessage> decode_call_message(Bytes bytes) noexcept {
  using Type = CallMessage::Type;
  Reader in(bytes);
  CallMessage out{static_cast<Type>(in.u8())};
  if (out.type == Type::request_piece || out.type == Type::answer_piece) {
    out.data = in.raw(std::min(in.left(), kCallPieceMax));
    return in.finish() ? std::optional(out) : std::nullopt;
  }
  out.id = in.u64();
  out.size = in.u32();
  if (out.is_signal()) return in.finish() && out.size <= limits::kLargePayload ? std::optional(out) : std::nullopt;
  if (out.type == Type::request) {
    out.timeout = std::chrono::milliseconds(in.u32());
    out.gap_us = in.u32();
    out.name = as_text(in.bytes8());
    if (out.timeout > kCallTimeoutMax || !is_event_name(out.name)) return std::nullopt;
  } else if (out.type == Type::answer) {
    out.ending = static_cast<CallEnding>(in.u8());
    if (out.ending > CallEnding::may_have_run || (out.size > 0 && !has_payload(out.ending))) return std::nullopt;
  } else {
    return std::nullopt;
  }
  out.data = in.raw(std::min<std::size_t>(out.size, kCallPieceMax));
  return in.finish() && out.size <= limits::kLargePayload ? std::optional(out) : std::nullopt;
}

}  // namespace quorumor
