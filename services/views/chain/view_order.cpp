#include "services/views/chain/view_order.h"

#include "base/assert.h"

#include <algorithm>

namespace quorumor {
namespace {

bool begins_ordered_era(const AgreedView& view) noexcept {
  return view.number.era >= kOrderedEraMin && view.number.count == 1;
}

// Checks the signature unless `authorities` is nullptr.
std::optional<ViewOrder> read_view_order(Bytes encoded, const Authorities* authorities) {
  Reader in(encoded);
  if (!std::ranges::equal(in.raw(kViewOrderMagic.size()), as_bytes(kViewOrderMagic))) return std::nullopt;
  const Signature signature = in.array<64>();
  const Bytes content = in.raw(in.left());
  if (authorities != nullptr && !authorities->verify(SignDomain::view_order, view_digest(content), signature)) {
    return std::nullopt;
  }
  ViewPtr view = decode_view(content);
  if (!view || !begins_ordered_era(*view)) return std::nullopt;
  if (authorities != nullptr && !is_era_of_term(view->number.era, *authorities)) return std::nullopt;
  return ViewOrder{std::move(view), signature};
}

}  // namespace

bool is_era_of_term(std::uint32_t era, const Authorities& authorities) noexcept {
  const Term& term = authorities.term();
  // Neither the term nor this node's setting names a root.
  if (term.root.empty() && !authorities.pinned_root()) return true;
  return era >= first_era_of(term.number) && era < first_era_of(term.number + 1);
}

ViewOrder sign_view_order(const SigningKey& authority, const ClusterId& cluster, ViewPtr view) {
  QUORUMOR_ASSERT(view && begins_ordered_era(*view));
  const Signature signature = authority.sign(SignDomain::view_order, cluster, view->digest);
  return {std::move(view), signature};
}

ByteVector encode_view_order(const ViewOrder& order) {
  const ByteVector view = encode_view(*order.view);
  ByteVector encoded(kViewOrderMagic.size() + order.signature.size() + view.size());
  Writer out(encoded);
  out.raw(as_bytes(kViewOrderMagic));
  out.raw(order.signature);
  out.raw(view);
  return encoded;
}

std::optional<ViewOrder> open_view_order(Bytes encoded, const Authorities& authorities) {
  return read_view_order(encoded, &authorities);
}

std::optional<ViewOrder> decode_view_order(Bytes encoded) { return read_view_order(encoded, /*authorities=*/nullptr); }

bool is_ordered_view(const AgreedView& view, const Signature& signature, const Authorities& authorities) noexcept {
  return begins_ordered_era(view) && is_era_of_term(view.number.era, authorities) &&
         authorities.verify(SignDomain::view_order, view.digest, signature);
}

}  // namespace quorumor
