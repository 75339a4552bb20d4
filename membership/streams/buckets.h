// Anti-entropy by buckets, for a store with one entry for each member id. Ids are divided into buckets. Two members
// compare one hash for each bucket, and then exchange only the entries of the buckets that differ.
//
// A service's wire format fixes the number of buckets, the bits of an id that choose its bucket, and the hash. The
// service also decides when to compare. The hash of an empty bucket must be all zeros.
//
// Pure; allocates nothing. `Entries` is an ordered map from NodeId.
#pragma once

#include "crypto/identity/cluster.h"

#include <array>
#include <bitset>
#include <cstddef>

namespace quorumor {

enum class BucketBits : bool { low, high };  // of an id's first byte

template <std::size_t Count, BucketBits Bits, class Hash>
struct Buckets {
  static constexpr std::size_t kCount = Count;
  static_assert(256 % Count == 0);

  using Set = std::bitset<Count>;
  using Hashes = std::array<Hash, Count>;
  struct Difference {
    Set differing;
    Set wanted;  // the differing buckets in which the peer has entries
  };

  static std::size_t of(const NodeId& id) noexcept {
    const auto first = std::to_integer<std::size_t>(id[0]);
    return Bits == BucketBits::low ? first % Count : first / (256 / Count);
  }

  static Difference compare(const Hashes& own, const Hashes& theirs) noexcept {
    Difference out;
    for (std::size_t bucket = 0; bucket < Count; ++bucket) {
      out.differing[bucket] = own[bucket] != theirs[bucket];
      out.wanted[bucket] = out.differing[bucket] && theirs[bucket] != Hash{};
    }
    return out;
  }

  // Calls `visit(id, entry)` for the entries in `buckets`, ascending by id. It does not read the other entries.
  template <class Entries, class Visit>
  static void for_each(const Entries& entries, const Set& buckets, const Visit& visit) {
    for (unsigned byte = 0; byte < 256; ++byte) {
      const NodeId least{static_cast<std::byte>(byte)};
      if (!buckets[of(least)]) continue;
      for (auto it = entries.lower_bound(least); it != entries.end() && it->first[0] == least[0]; ++it) {
        visit(it->first, it->second);
      }
    }
  }

  // Chooses from `buckets`, in a circle from `first`, those that together have at most `entries_max` entries. The first
  // one is chosen even if it is larger.
  template <class Entries>
  static Set fitting(const Entries& entries, const Set& buckets, std::size_t first, std::size_t entries_max) {
    std::array<std::size_t, Count> sizes{};
    for (const auto& entry : entries) ++sizes[of(entry.first)];
    Set chosen;
    std::size_t total = 0;
    for (std::size_t i = 0; i < Count; ++i) {
      const std::size_t bucket = (first + i) % Count;
      if (!buckets[bucket] || (chosen.any() && total + sizes[bucket] > entries_max)) continue;
      chosen[bucket] = true;
      total += sizes[bucket];
    }
    return chosen;
  }
};

}  // namespace quorumor
