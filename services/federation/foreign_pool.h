// Another cluster whose events and queries gateways may forward into this one (docs/protocol/sites.md).
#pragma once

#include "crypto/primitives/sign.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace quorumor {

inline constexpr std::size_t kForeignPoolsMax = 64;

struct ForeignPool {
  std::string name{};            // as this node's application sees it in Delivery::origin_pool
  PublicKey authority{};         // the one that founded it
  ClusterId cluster{};           // derived from the authority and the pool's label
  std::size_t liars = 1;         // B: a forwarded quorum event needs more signers than this
  std::optional<Digest> root{};  // the fingerprint of the root whose orders may replace the authority

  // Of a forwarded quorum event. One is never enough, or a stolen gateway could cause the event.
  std::size_t signers_needed() const noexcept { return std::max<std::size_t>(liars, 1) + 1; }
};
// The service's option (CoreOptions::service_options): the pools whose forwarded events this node accepts, at most
// kForeignPoolsMax. All sites can share one list, so an entry for this node's own cluster is ignored.
using ForeignPools = std::vector<ForeignPool>;

}  // namespace quorumor
