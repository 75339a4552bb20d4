#include "fuzz/conversation/lies.h"

#include "base/codec.h"

#include <algorithm>

namespace quorumor::fuzz {
namespace {

constexpr std::size_t kLieHeaderSize = 10;

}  // namespace

LiarInput LiarInput::decode(Bytes input) {
  Reader in(input);
  LiarInput out{in.u8()};
  while (in.left() >= kLieHeaderSize && out.lies.size() < kLiesMax) {
    Lie& lie = out.lies.emplace_back();
    lie.topic = {static_cast<Layer>(in.u8() % kLayers), in.u8()};
    lie.turn = in.u16();
    lie.further = in.u8();
    lie.manner = static_cast<Lie::Manner>(in.u8() % Lie::kManners);
    lie.repeats = in.u8();
    const std::uint8_t flags = in.u8();
    lie.is_unsigned = (flags & 1) != 0;
    lie.varies = (flags & 2) != 0;
    lie.series = flags >> 2;
    const std::size_t size = in.u16();
    lie.bytes = to_vector(in.raw(std::min({size, in.left(), Lie::kBytesMax})));
  }
  return out;
}

ByteVector LiarInput::encode() const {
  std::size_t size = 1;
  for (const Lie& lie : lies) size += kLieHeaderSize + lie.bytes.size();
  ByteVector input(size);
  Writer out(input);
  out.u8(scene);
  for (const Lie& lie : lies) {
    out.u8(static_cast<std::uint8_t>(lie.topic.layer));
    out.u8(lie.topic.kind);
    out.u16(lie.turn);
    out.u8(lie.further);
    out.u8(static_cast<std::uint8_t>(lie.manner));
    out.u8(lie.repeats);
    out.u8(static_cast<std::uint8_t>((lie.is_unsigned ? 1 : 0) | (lie.varies ? 2 : 0) | lie.series << 2));
    out.bytes16(lie.bytes);
  }
  return input;
}

LieType type_of(const Lie& lie) {
  constexpr std::uint8_t kTypeMax = 15;  // a larger first byte is probably data
  const Layer layer = lie.topic.layer;
  const bool has_types =
      layer == Layer::service_payload || layer == Layer::channel_message || layer == Layer::other_frame;
  if (!has_types || lie.bytes.empty()) return {lie.topic, 0};
  return {lie.topic, std::min(std::to_integer<std::uint8_t>(lie.bytes.front()), kTypeMax)};
}

}  // namespace quorumor::fuzz
