#include "services/messages/letter.h"

#include "base/codec.h"
#include "wire/event_names.h"

namespace quorumor {

ByteVector encode_letter(const Letter& letter) {
  using Type = Letter::Type;
  constexpr std::size_t kHeaderSizeMax = 1 + 8 + 8 + 1 + 8 + 1;  // the fields up to the name's length (letter.h)
  ByteVector out(kHeaderSizeMax + letter.name.size() + letter.payload.size() + Manifest::kEncodedSize);
  Writer writer(out);
  writer.u8(static_cast<std::uint8_t>(letter.type));
  writer.u64(letter.id.generation.value);
  writer.u64(letter.id.number);
  writer.u8(letter.slot);
  if (letter.type == Type::small || letter.type == Type::large) {
    writer.u64(letter.receiver.value);
    writer.bytes8(as_bytes(letter.name));
    letter.type == Type::small ? writer.raw(letter.payload) : writer.raw(encode_manifest(letter.manifest));
  } else if (letter.type == Type::receipt) {
    writer.u8(static_cast<std::uint8_t>(letter.status));
    writer.u16(letter.chunks);
  }
  out.resize(writer.finish().size());
  return out;
}

std::optional<Letter> decode_letter(Bytes bytes) noexcept {
  using Type = Letter::Type;
  Reader reader(bytes);
  Letter letter;
  letter.type = Type{reader.u8()};
  letter.id.generation = Generation{reader.u64()};
  letter.id.number = reader.u64();
  letter.slot = reader.u8();
  if (letter.type == Type::small || letter.type == Type::large) {
    letter.receiver = Generation{reader.u64()};
    letter.name = as_text(reader.bytes8());
    if (!is_event_name(letter.name)) return std::nullopt;
  }
  if (letter.type == Type::small) {
    letter.payload = reader.raw(std::min(reader.left(), limits::kEventPayload));
  } else if (letter.type == Type::large) {
    const auto manifest = decode_manifest(reader.raw(Manifest::kEncodedSize));
    if (!manifest || manifest->size <= limits::kEventPayload) return std::nullopt;
    letter.manifest = *manifest;
  } else if (letter.type == Type::receipt) {
    letter.status = Letter::Status{reader.u8()};
    letter.chunks = reader.u16();
    if (letter.status < Letter::Status::pending || letter.status > Letter::Status::restarted) return std::nullopt;
  } else if (letter.type != Type::knock) {
    return std::nullopt;
  }
  return reader.finish() ? std::optional(letter) : std::nullopt;
}

}  // namespace quorumor
