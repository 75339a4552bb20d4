// What the authority tells a new node of its cluster, in its bundle (authority.h), so that the first join does not rest
// on one typed address: members' addresses, HOST:PORT, in the authority's order of preference; and about how many
// members live, by which the node notices that others hide them from it (membership/parts/peers/census.h).
//
// Record: id 16 | count u8 | {address str8} ... | members u32 and told_at u32, left out if 0 | signature 64, under
// SignDomain::introducers by the key that signed the node's credential. Signed, because a bundle is no secret and
// travels by any way: a stranger that put other addresses into a bundle would choose whom the node meets first. The id
// binds the record to the node, whatever its credential's serial.
#pragma once

#include "crypto/identity/authorities.h"
#include "crypto/identity/cluster.h"

#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kIntroducersMax = 8;
inline constexpr std::size_t kIntroducerMax = 255;  // characters of an address
inline constexpr std::size_t kIntroducersRecordMax = kSignedContentMax + 64;

struct Introducers {
  std::vector<std::string> addresses;
  std::uint32_t members = 0;  // 0: not told
  std::uint32_t told_at = 0;  // seconds since 1970; only with `members`

  bool empty() const noexcept { return addresses.empty() && members == 0; }
  bool operator==(const Introducers&) const = default;
};

// Requires: fits_introducers.
ByteVector sign_introducers(const SigningKey& authority, const ClusterId& cluster, const NodeId& id,
                            const Introducers& told);
// Not empty; at most kIntroducersMax addresses of 1 to kIntroducerMax characters, in all at most as much as may be
// signed.
bool fits_introducers(const Introducers& told) noexcept;
// Empty unless the record is an exact encoding for this node, signed by one of the authorities.
Introducers verify_introducers(const Authorities& authorities, const NodeId& id, Bytes record);

}  // namespace quorumor
