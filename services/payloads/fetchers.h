// Decides which chunks of a public payload a member may fetch from other zones. Pure.
//
// The members of a zone are ranked by a hash of the payload's root and their ids. The first kFetchers each fetch a
// stripe of the chunks, and the zone shares them. So each chunk crosses once, and no member is a fixed bridge. Each
// timeout without progress doubles the number of members that may cross, and these may fetch any chunk.
//
// An attacker can still: cost its zone one timeout as a fetcher, and log2(zone's size / kFetchers) timeouts with most
// of the zone; deliver its stripe at one chunk per timeout.
#pragma once

#include "crypto/primitives/hash.h"
#include "services/payloads/chunk_set.h"
#include "wire/manifest.h"

namespace quorumor {

inline constexpr std::size_t kFetchers = 4;

inline std::uint64_t fetcher_score(const Digest& root, Bytes id) noexcept {
  ByteArray<16> key;
  std::copy_n(root.begin(), key.size(), key.begin());
  return siphash(key, id);
}

struct FetcherRank {
  std::size_t rank = 0;     // members of the zone with a lower score
  std::size_t members = 1;  // of the zone
};

// `timeouts` is the number of timeouts that have passed without progress. A stripe is every n-th chunk, for n fetchers.
inline ChunkSet chunks_to_fetch_across(std::size_t chunks, FetcherRank place, std::size_t timeouts) noexcept {
  const std::size_t stripes = std::min(kFetchers, place.members);
  // 0 for the first n ranks, 1 for the next n, 2 for the next 2n, and so on.
  const auto timeouts_needed = static_cast<std::size_t>(std::bit_width(place.rank / stripes));
  if (timeouts > 0) return timeouts_needed <= timeouts ? ChunkSet::first(chunks) : ChunkSet{};
  ChunkSet stripe;
  for (std::size_t index = place.rank; timeouts_needed == 0 && index < chunks; index += stripes) stripe.add(index);
  return stripe;
}

}  // namespace quorumor
