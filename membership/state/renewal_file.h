// A newer credential of this node, in the form in which it is handed to the disk (Persist::What::credential). The file
// on disk is a bundle (crypto/identity/authority.h); this has the parts of it that change.
//
// Layout: credential bytes16 | endorsement bytes16 ..., each content || signature; the endorsements are of standby
// authorities that may have signed the credential, in an order in which each is signed by the root or one before it.
// If the cluster has a root, they include the term record (Authorities::chain).
#pragma once

#include "base/bytes.h"

#include <optional>
#include <vector>

namespace quorumor {

struct RenewalFile {
  ByteVector credential;
  std::vector<ByteVector> endorsements;
};
ByteVector encode_renewal(Bytes credential, const std::vector<ByteVector>& endorsements);
std::optional<RenewalFile> decode_renewal(Bytes bytes);

}  // namespace quorumor
