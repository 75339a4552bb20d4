// The authority's order to begin an *era*, a new sequence of agreed views. It switches views on, restarts them after
// their quorum is lost, or changes beta.
//
//   "QVORD1" | signature 64 | the era's first view (view.h)
//
// The signature covers the view's digest, under SignDomain::view_order.
#pragma once

#include "base/magics.h"
#include "crypto/identity/authorities.h"
#include "services/views/chain/view.h"

namespace quorumor {

// Era 1 belongs to the bootstrap, of which the authority may not know.
inline constexpr std::uint32_t kOrderedEraMin = 2;

// With a root, each term has its own eras, so a thief of the authority's key cannot use up the fencing tokens.
inline constexpr std::uint32_t kErasOfTerm = 1024;
static_assert(kTermsMax * kErasOfTerm <= kEraMax);
constexpr std::uint32_t first_era_of(std::uint32_t term) noexcept { return (term - 1) * kErasOfTerm + 1; }
// True if the era is in the range of the present term. A cluster without a root has one term, which has all eras.
bool is_era_of_term(std::uint32_t era, const Authorities& authorities) noexcept;

struct ViewOrder {
  ViewPtr view{};
  Signature signature{};
};

// Requires: a first view with an era of at least kOrderedEraMin. An authority must never sign two for one era.
ViewOrder sign_view_order(const SigningKey& authority, const ClusterId& cluster, ViewPtr view);
ByteVector encode_view_order(const ViewOrder& order);
// Empty unless an authority has signed it. Checks the signature before it decodes the view.
std::optional<ViewOrder> open_view_order(Bytes encoded, const Authorities& authorities);
// For display only: checks no signature.
std::optional<ViewOrder> decode_view_order(Bytes encoded);
// True if the view and the signature together are a valid order of the present term.
bool is_ordered_view(const AgreedView& view, const Signature& signature, const Authorities& authorities) noexcept;

}  // namespace quorumor
