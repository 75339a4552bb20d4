// The authority's order to begin an era: it switches views on, restarts them after a disaster, or changes beta.
//
//   "QVORD1" | signature 64 | the era's first view (view.h)
//
// The signature covers the view's digest, under SignDomain::view_order.
#pragma once

#include "crypto/identity/authorities.h"
#include "services/views/chain/view.h"

namespace quorumor {

inline constexpr std::string_view kViewOrderMagic = "QVORD1";
// Era 1 belongs to the bootstrap, of which the authority may not know.
inline constexpr std::uint32_t kOrderedEraLeast = 2;

struct ViewOrder {
  ViewPtr view{};
  Signature signature{};
};

// Requires: a first view with an era of at least kOrderedEraLeast. An authority must never sign two for one era.
ViewOrder sign_view_order(const SigningKey& authority, const ClusterId& cluster, ViewPtr view);
ByteVector encode_view_order(const ViewOrder& order);
// Empty unless an authority has signed it. Checks the signature before it decodes the view.
std::optional<ViewOrder> open_view_order(Bytes encoded, const Authorities& authorities);
// For display only: checks no signature.
std::optional<ViewOrder> decode_view_order(Bytes encoded);
bool is_ordered_view(const AgreedView& view, const Signature& signature, const Authorities& authorities) noexcept;

}  // namespace quorumor
