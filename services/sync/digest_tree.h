// The tree over what a node knows of all members, which two members compare to find out where they differ: a 16-ary
// trie over the members' ids, whose digits are four bits each. A leaf is a member's core (MemberTable::sum).
//
//   digest(branch) = the sum (mod 2^64) of its leaves' digests;  digest(leaf) = SipHash(key, the leaf's hash)
//   0: there is none;  1: there are only leaves of omitted members
//
// * A member that this node holds and omits (membership/state/reaper.h) adds nothing to a sum. Its leaf says that the
//   member is known here: a peer that still counts it need not tell it, and is told that it is gone.
// * The key comes from the TLS session, so nobody can choose records whose digests collide or cancel in it.
// * The tree exists only while a session compares it, as a sorted list with running sums: every branch's digest is a
//   difference of two sums. Why: between sessions only the root is needed, for pings, and the table keeps that in O(1)
//   per change, without memory for branches (docs/adr/anti-entropy.md).
//
// Cost: building n log n (1 ms for 10,000 members), 16 bytes a member; a digest log n. Not thread-safe.
#pragma once

#include "membership/table/member_table.h"

#include <vector>

namespace quorumor {

class DigestTree {
 public:
  using Key = ByteArray<16>;
  static constexpr unsigned kDigits = 16;  // of an id, as id_prefix gives it: unique in a table
  static constexpr std::uint64_t kOmitted = 1;
  struct Leaf {
    std::uint64_t id = 0;
    std::uint64_t digest = 0;  // 0: the member is omitted
    friend bool operator==(const Leaf&, const Leaf&) = default;
  };
  struct Range {  // leaves by position, ascending by id
    std::size_t begin = 0, end = 0;
    std::size_t size() const noexcept { return end - begin; }
  };

  // Requires: distinct ids; any order.
  explicit DigestTree(std::vector<Leaf> leaves);

  std::size_t size() const noexcept { return leaves_.size(); }
  // The leaves whose ids begin with the first `digits` digits of `prefix`. Requires: digits <= kDigits; the rest is 0.
  Range under(std::uint64_t prefix, unsigned digits) const noexcept;
  std::uint64_t digest(Range range) const noexcept {
    const std::uint64_t sum = sum_before(range.end) - sum_before(range.begin);
    return sum == 0 && range.size() > 0 ? kOmitted : sum;
  }
  std::uint64_t id(std::size_t at) const noexcept { return leaves_[at].id; }
  std::uint64_t digest(std::size_t at) const noexcept { return digest(Range{at, at + 1}); }

 private:
  std::uint64_t sum_before(std::size_t at) const noexcept { return at == 0 ? 0 : leaves_[at - 1].digest; }

  std::vector<Leaf> leaves_;  // ascending by id; `digest` is the sum up to and including the leaf
};

// A member's leaf; nullopt if it has none: its core is not held.
std::optional<DigestTree::Leaf> leaf_of(const Member& member, const DigestTree::Key& key) noexcept;
// Of all members but these two.
std::vector<DigestTree::Leaf> leaves_of(const MemberTable& table, const DigestTree::Key& key, const NodeId& but_one,
                                        const NodeId& but_other);

}  // namespace quorumor
