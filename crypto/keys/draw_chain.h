// The draw: what decides which members observe which, in one epoch. Nobody can foresee the draw of a keymaster, and the
// keymaster cannot choose it (docs/protocol/quorum.md, docs/adr/observers.md).
//
//  * Each keymaster has a secret chain of hashes, derived from its identity key: link n is the hash of link n + 1. The
//    hash of the first link is the tip. The authority signs the tip and the first number into the keymaster's
//    credential, before anybody knows a link.
//  * Links are numbered by hours since 1970. An announcement shows the link of the hour in which it is signed. Readers
//    hash the link down to the tip, so a keymaster has one link for each hour, and nothing to choose.
//  * seed = H(ClusterId, signer, link). The seed depends on no other announcement: a keymaster that knows its own links
//    in advance could otherwise search the orders in which it uses them, which grow exponentially.
//
// A node that is restored from a backup, or copied, has the same links.
//
// Cost: 0.2 us for each hour between a chain's beginning and the announcement; 14 ms at most.
#pragma once

#include "base/strong.h"
#include "base/time.h"
#include "crypto/primitives/hash.h"
#include "crypto/primitives/sign.h"

#include <optional>

namespace quorumor {

using DrawNumber = Strong<struct DrawTag>;  // hours since 1970

// The length of a chain: seven years and five months. After that, the keymaster needs a new identity.
inline constexpr std::uint32_t kDrawLinks = 65'536;

// What a credential says of a keymaster's chain.
struct DrawOrigin {
  DrawNumber first;
  Digest tip{};
  friend bool operator==(const DrawOrigin&, const DrawOrigin&) = default;
};

// Requires: a time from 1970 on.
DrawNumber draw_number(WallTime at) noexcept;
// True if `link` has this number in the chain that begins at `origin`. Public: needs no secret.
bool is_link(const DrawOrigin& origin, DrawNumber number, const Digest& link) noexcept;
// The seed from which the observers of an epoch are drawn.
Digest observer_seed(const ClusterId& cluster, const NodeId& signer, const Digest& link) noexcept;

// A keymaster's own chain.
class DrawChain {
 public:
  // `links`: simulations take shorter chains, which cost less.
  explicit DrawChain(const SigningKey& identity, std::uint32_t links = kDrawLinks) noexcept;

  Digest tip() const noexcept { return link_before_end(links_); }
  // The link to announce at this time. Empty if the credential states no chain, or another one, or one that does not
  // cover this hour.
  std::optional<Digest> link(const std::optional<DrawOrigin>& origin, WallTime at) const noexcept;

 private:
  Digest link_before_end(std::uint64_t steps) const noexcept;

  Secret<32> root_;
  std::uint32_t links_;
};

}  // namespace quorumor
