// The tree beside a naive one.
#include <doctest/doctest.h>

#include "services/sync/trees.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

MemberTable::Slot insert(MemberTable& table, std::uint64_t prefix) {
  SignedCredential credential;
  store_le(credential.credential.id.data(), prefix);
  credential.credential.name = "n";
  Core core;
  core.id = credential.credential.id;
  ByteVector record = to_vector(encode_core(core));
  record.resize(record.size() + limits::kSignature);
  Member* const member = table.insert(credential, {std::byte{1}, std::byte{'n'}});
  table.set_core(*member, HeldCore(record));
  return member->slot;
}

}  // namespace

TEST_CASE("a leaf is a member's core and whether it is omitted, and not its state") {
  MemberTable table;
  Member& member = table.at(insert(table, 7));
  const DigestTree::Key key{std::byte{1}}, other_key{std::byte{2}};
  const auto alive = leaf_of(member, key);
  REQUIRE(alive);
  CHECK(alive->id == 7);
  CHECK(leaf_of(member, other_key) != alive);
  table.set_state(member, MemberState::dead, Instant{});
  CHECK(leaf_of(member, key) == alive);
  for (const MemberState out : {MemberState::left, MemberState::evicted}) {
    table.set_state(member, out, Instant{});
    CHECK(leaf_of(member, key) == DigestTree::Leaf{7, 0});
    table.set_state(member, MemberState::alive, Instant{});
    CHECK(leaf_of(member, key) == alive);
  }
}

TEST_CASE("omitted members add nothing to a branch, and show that they are known where nobody else is") {
  const DigestTree tree({{1, 5}, {2, 0}, {std::uint64_t{1} << 63, 0}});
  CHECK(tree.digest(tree.under(0, 0)) == 5);
  CHECK(tree.digest(tree.under(2, 16)) == DigestTree::kOmitted);
  CHECK(tree.digest(tree.under(std::uint64_t{1} << 63, 1)) == DigestTree::kOmitted);
  CHECK(tree.digest(tree.under(std::uint64_t{1} << 62, 2)) == 0);
}

TEST_CASE("the two members that compare are in neither tree") {
  MemberTable table;
  for (std::uint64_t i = 1; i <= 5; ++i) insert(table, i);
  const auto& all = table.all();
  const auto leaves = leaves_of(table, {}, all[1]->id(), all[3]->id());
  REQUIRE(leaves.size() == 3);
  for (const DigestTree::Leaf& leaf : leaves) CHECK(leaf.id % 2 == 1);
}

TEST_CASE("every branch's digest is the sum of the leaves below it, whatever their order") {
  auto rng = test_rng("digest tree");
  for (int round = 0; round < 60; ++round) {
    const Leaves leaves = random_leaves(rng, below(rng, 300), round % 3 == 0);
    std::vector<DigestTree::Leaf> shuffled;
    for (const auto& [id, digest] : leaves) shuffled.push_back({id, digest});
    rng.shuffle(std::span(shuffled));
    const DigestTree tree(shuffled);
    REQUIRE(tree.size() == leaves.size());
    for (int i = 0; i < 100; ++i) {
      const auto digits = static_cast<unsigned>(rng.below(17));
      const std::uint64_t id =
          shuffled.empty() || i % 2 == 0 ? rng.next_u64() : shuffled[below(rng, shuffled.size())].id;
      const std::uint64_t prefix = digits == 0 ? 0 : id & ~std::uint64_t{0} << (64 - 4 * digits);
      CHECK(tree.digest(tree.under(prefix, digits)) == naive_digest(leaves, prefix, digits));
    }
  }
}
