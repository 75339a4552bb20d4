#include "pki/era_order.h"

#include "base/codec.h"

namespace quorumor {

ByteVector encode_era_order(const EraOrder& order) {
  const ByteVector features = encode_record(order.features), first = encode_view_order(order.first);
  ByteVector encoded(kEraOrderMagic.size() + 2 + features.size() + first.size());
  Writer out(encoded);
  out.raw(as_bytes(kEraOrderMagic));
  out.bytes16(features);
  out.raw(first);
  return encoded;
}

std::optional<EraOrder> decode_era_order(Bytes bytes) {
  Reader in(bytes);
  if (as_text(in.raw(kEraOrderMagic.size())) != kEraOrderMagic) return std::nullopt;
  auto features = decode_record(in.bytes16(), "FILE");
  if (!features || features.value().kind() != RumorKind::features) return std::nullopt;
  auto first = open_view_order(in.raw(in.left()), features.value().authorities());
  if (!first) return std::nullopt;
  return EraOrder{std::move(features).value(), std::move(*first)};
}

}  // namespace quorumor
