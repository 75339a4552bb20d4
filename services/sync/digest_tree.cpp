#include "services/sync/digest_tree.h"

#include <algorithm>

namespace quorumor {

DigestTree::DigestTree(std::vector<Leaf> leaves) : leaves_(std::move(leaves)) {
  std::sort(leaves_.begin(), leaves_.end(), [](const Leaf& a, const Leaf& b) { return a.id < b.id; });
  std::uint64_t sum = 0;
  for (Leaf& leaf : leaves_) leaf.digest = sum += leaf.digest;
}

DigestTree::Range DigestTree::under(std::uint64_t prefix, unsigned digits) const noexcept {
  const std::uint64_t rest = digits == 0 ? ~std::uint64_t{0} : (std::uint64_t{1} << (4 * (kDigits - digits))) - 1;
  const auto position = [this](auto it) { return static_cast<std::size_t>(it - leaves_.begin()); };
  const auto begin = std::lower_bound(leaves_.begin(), leaves_.end(), prefix,
                                      [](const Leaf& leaf, std::uint64_t id) { return leaf.id < id; });
  const auto end = std::upper_bound(begin, leaves_.end(), prefix | rest,
                                    [](std::uint64_t id, const Leaf& leaf) { return id < leaf.id; });
  return {position(begin), position(end)};
}

std::optional<DigestTree::Leaf> leaf_of(const Member& member, const DigestTree::Key& key) noexcept {
  if (!member.core) return std::nullopt;
  return DigestTree::Leaf{id_prefix(member.id()), member.omitted ? 0 : siphash(key, member.core->leaf())};
}

std::vector<DigestTree::Leaf> leaves_of(const MemberTable& table, const DigestTree::Key& key, const NodeId& but_one,
                                        const NodeId& but_other) {
  std::vector<DigestTree::Leaf> out;
  out.reserve(table.size());
  for (const Member* const member : table.all()) {
    if (member->id() == but_one || member->id() == but_other) continue;
    if (const auto leaf = leaf_of(*member, key)) out.push_back(*leaf);
  }
  return out;
}

}  // namespace quorumor
