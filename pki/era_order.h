// The file that `quorumor authority start-views` writes. It is signed and not secret.
//
//   "QVERA1" | length u16 | feature order (authority_record.h) | first view of the era (view_order.h)
//
// The feature order keeps out members that are too old for views. It also names the authority and carries a standby's
// endorsements, so the file can be verified without other data.
#pragma once

#include "base/magics.h"
#include "pki/authority_record.h"
#include "services/views/chain/view_order.h"

#include <optional>

namespace quorumor {

inline constexpr std::size_t kEraOrderMax = std::size_t{16} << 20;

struct EraOrder {
  AuthorityRecord features{};
  ViewOrder first{};
};

ByteVector encode_era_order(const EraOrder& order);
// Empty unless the authority that the file names has signed both parts.
std::optional<EraOrder> decode_era_order(Bytes bytes);

}  // namespace quorumor
