// Tables of members as the tree sees them, in the simplest form: digests by id. Random ones, and pairs that differ.
#pragma once

#include "services/sync/reconciliation.h"
#include "wire/messages/record_samples.h"

#include <map>

namespace quorumor::test {

using Leaves = std::map<std::uint64_t, std::uint64_t>;

// `crowded`: ids share their first digits, as no authority would draw them.
inline Leaves random_leaves(Rng& rng, std::size_t n, bool crowded = false) {
  Leaves out;
  const std::uint64_t mask = crowded ? 0xfff0'0000'0000'000f : ~std::uint64_t{0};
  for (std::size_t i = 0; i < n; ++i) out.emplace(rng.next_u64() & mask, rng.next_u64());
  return out;
}

inline DigestTree tree_of(const Leaves& leaves) {
  std::vector<DigestTree::Leaf> out;
  for (const auto& [id, digest] : leaves) out.push_back({id, digest});
  return DigestTree(std::move(out));
}

// A branch's digest, done naively: the sum of all leaves that begin with the prefix, each time anew.
inline std::uint64_t naive_digest(const Leaves& leaves, std::uint64_t prefix, unsigned digits) {
  std::uint64_t sum = 0;
  bool is_empty = true;
  for (const auto& [id, digest] : leaves) {
    if (digits != 0 && id >> (64 - 4 * digits) != prefix >> (64 - 4 * digits)) continue;
    sum += digest;
    is_empty = false;
  }
  return sum == 0 && !is_empty ? DigestTree::kOmitted : sum;
}

}  // namespace quorumor::test
