#include "services/payloads/payload_message.h"

#include "base/codec.h"

namespace quorumor {

ByteVector encode_payload_message(const PayloadMessage& message) {
  const Bytes bitmap = message.chunks.bitmap(chunk_count(message.manifest.size));
  // This is enough for any type: the type byte, the manifest, `asks` or the index, and the variable parts.
  ByteVector out(1 + Manifest::kEncodedSize + 2 + bitmap.size() + message.proof.size() + message.bytes.size());
  Writer writer(out);
  writer.u8(static_cast<std::uint8_t>(message.type));
  writer.raw(encode_manifest(message.manifest));
  if (message.type == PayloadMessage::Type::have) {
    writer.u8(message.asks ? 1 : 0);
    writer.raw(bitmap);
  } else {
    writer.u16(message.index);
    writer.raw(message.proof);
    writer.raw(message.bytes);
  }
  out.resize(writer.finish().size());
  return out;
}

std::optional<PayloadMessage> decode_payload_message(Bytes bytes) noexcept {
  using Type = PayloadMessage::Type;
  Reader reader(bytes);
  const Type type{reader.u8()};
  const auto manifest = decode_manifest(reader.raw(Manifest::kEncodedSize));
  if (!manifest || type < Type::have || type > Type::knock) return std::nullopt;
  PayloadMessage message{type, *manifest};
  const std::size_t count = chunk_count(manifest->size);
  if (type == Type::have) {
    const std::uint8_t asks = reader.u8();
    message.asks = asks == 1;
    message.chunks = ChunkSet::of_bitmap(reader.raw((count + 7) / 8));
    if (asks > 1 || !(message.chunks - ChunkSet::first(count)).empty()) return std::nullopt;
  } else {
    message.index = reader.u16();
    if (message.index >= count) return std::nullopt;
  }
  if (type == Type::chunk) {
    message.proof = reader.raw(proof_size(manifest->size));
    message.bytes = reader.raw(chunk_size(manifest->size, message.index));
  }
  return reader.finish() ? std::optional(message) : std::nullopt;
}

}  // namespace quorumor
