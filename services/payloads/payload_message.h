// The messages of the payload channel (docs/protocol/events.md). Each has exactly one encoding.
//
//   type u8 | size u32 | root 32 | ...
//   1 have      asks u8 (0 or 1) | bitmap, one bit for each chunk
//   2 request   index u16
//   3 chunk     index u16 | proof | bytes
//   4 decline   index u16
//   5 knock     index u16 (0)
#pragma once

#include "services/payloads/content.h"

namespace quorumor {

struct PayloadMessage {
  enum class Type : std::uint8_t {
    have = 1,  // the sender's chunks of a public payload; it also asks for news of the receiver's chunks
    request,   // each gets one `chunk` or `decline`, in order
    chunk,
    decline,
    knock  // the sender of a private payload has opened this connection for the receiver's requests
  };
  Type type = Type::have;
  Manifest manifest{};
  ChunkSet chunks{};        // have
  bool asks = false;        // have: the sender does not know the receiver's chunks, and wants an answer
  std::uint16_t index = 0;  // the others
  Bytes proof{}, bytes{};   // chunk
};

ByteVector encode_payload_message(const PayloadMessage& message);
// Empty for an unknown type, and if a length or an index does not fit the payload's size. The proof is not verified.
// Spans point into `bytes`.
std::optional<PayloadMessage> decode_payload_message(Bytes bytes) noexcept;

}  // namespace quorumor
