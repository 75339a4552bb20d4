// The file that `quorumor authority root` writes. It is signed and not secret.
//
//   "QROOT1" | founding key 32 | label str8 | Authorities::chain (crypto/identity/endorsement_list.h)
//
// The chain's term record names the root.
#pragma once

#include "base/failure.h"
#include "base/names.h"
#include "crypto/identity/authorities.h"

#include <optional>
#include <string>

namespace quorumor {

inline constexpr std::size_t kRootOrderMax = 6 + 32 + 1 + kNameMax + kEndorsementListMax;

struct RootOrder {
  std::string label;
  Authorities authorities;  // has a root
};

ByteVector encode_root_order(const RootOrder& order);
// Empty unless an authority that the file names has signed the root.
std::optional<RootOrder> decode_root_order(Bytes bytes);

// Fails if the cluster's era is beyond those of term 1, because nodes with a root would refuse all later eras.
Fallible<void> check_era_allows_root(std::uint32_t era);
// Fails unless both are the same term. `signer` names an authority or its order in the message, and `node` a node.
Fallible<void> check_same_term(const Term& of_signer, const std::string& signer, const Term& of_node,
                               const std::string& node);

}  // namespace quorumor
