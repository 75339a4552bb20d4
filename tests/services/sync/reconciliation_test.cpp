// Two sides compare their trees until neither has anything to say. Beside them a naive comparison of the two tables
// says what each side should have told.
#include <doctest/doctest.h>

#include <algorithm>
#include <ctime>
#include <set>

#include "services/sync/trees.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct Party {
  explicit Party(const Leaves& leaves) : compared(tree_of(leaves)) {}
  Reconciliation compared;
  std::set<std::uint64_t> told, denied;
};

struct Exchange {
  std::size_t turns = 0, bytes = 0;
  std::clock_t cost[2] = {};  // of each side
  std::set<std::uint64_t> told[2], denied[2];
  std::vector<std::uint64_t> alike[2];
};

// As sessions take turns, but for the records. Sides describe in pieces of `room` bytes.
Exchange reconcile(const Leaves& one, const Leaves& other, std::size_t room = 32'768) {
  Exchange out;
  std::optional<Party> sides[2];
  for (std::size_t i = 0; i < 2; ++i) {
    const std::clock_t begun = std::clock();
    sides[i].emplace(i == 0 ? one : other);
    out.cost[i] += std::clock() - begun;
  }
  sides[0]->compared.begin();
  for (std::size_t turn = 0; !sides[turn % 2]->compared.is_told(); ++turn) {
    REQUIRE(turn < 40);
    ++out.turns;
    Party& teller = *sides[turn % 2];
    Party& hearer = *sides[(turn + 1) % 2];
    while (!teller.compared.is_told()) {
      StreamMessage message;
      message.kind = StreamKind::tree;
      const std::clock_t begun = std::clock();
      teller.compared.describe(message.tree, room);
      const std::clock_t described = std::clock();
      out.bytes += stream_message_size(message);
      REQUIRE(hearer.compared.take(message.tree));
      for (const std::uint64_t id : hearer.compared.found()) CHECK(hearer.told.insert(id).second);
      for (const std::uint64_t id : hearer.compared.denied()) hearer.denied.insert(id);
      out.cost[turn % 2] += described - begun;
      out.cost[(turn + 1) % 2] += std::clock() - described;
    }
  }
  for (std::size_t i = 0; i < 2; ++i) {
    out.told[i] = sides[i]->told;
    out.denied[i] = sides[i]->denied;
    out.alike[i] = sides[i]->compared.alike();
  }
  return out;
}

std::set<std::uint64_t> naive_missing(const Leaves& mine, const Leaves& theirs) {
  std::set<std::uint64_t> out;
  for (const auto& [id, digest] : mine) {
    const auto held = theirs.find(id);
    if (held == theirs.end() || held->second != digest) out.insert(id);
  }
  return out;
}

// Changes, adds and takes away so many.
Leaves changed(Rng& rng, Leaves leaves, std::size_t differences) {
  for (std::size_t i = 0; i < differences; ++i) {
    const auto any =
        std::next(leaves.begin(), static_cast<std::ptrdiff_t>(leaves.empty() ? 0 : below(rng, leaves.size())));
    if (i % 3 == 0 || leaves.empty()) {
      leaves.emplace(rng.next_u64(), rng.next_u64());
    } else if (i % 3 == 1) {
      any->second = rng.next_u64();
    } else {
      leaves.erase(any);
    }
  }
  return leaves;
}

}  // namespace

TEST_CASE("each side tells exactly what the other lacks or holds otherwise, and each member once") {
  auto rng = test_rng("reconciliation");
  for (int round = 0; round < 300; ++round) {
    const Leaves one = random_leaves(rng, below(rng, round % 10 == 0 ? 3'000 : 100), round % 4 == 0);
    const Leaves other =
        round % 7 == 0 ? random_leaves(rng, below(rng, 100), round % 2 == 0) : changed(rng, one, below(rng, 30));
    const Exchange done = reconcile(one, other, round % 5 == 0 ? 100 : 32'768);
    CHECK(done.told[0] == naive_missing(one, other));
    CHECK(done.told[1] == naive_missing(other, one));
    CHECK(done.alike[0] == done.alike[1]);
  }
}

TEST_CASE("whom one side omits and the other shows is named to the latter; others hear nothing of the omitted") {
  auto rng = test_rng("omitted");
  for (int round = 0; round < 300; ++round) {
    Leaves sides[2];
    sides[0] = random_leaves(rng, below(rng, round % 10 == 0 ? 2'000 : 100), round % 4 == 0);
    sides[1] = changed(rng, sides[0], below(rng, 30));
    for (Leaves& side : sides) {
      const std::size_t share = 1 + below(rng, 20);
      for (auto& [id, digest] : side) digest = below(rng, share) == 0 ? 0 : digest;
    }
    const Exchange done = reconcile(sides[0], sides[1], round % 5 == 0 ? 100 : 32'768);
    CHECK(done.alike[0] == done.alike[1]);
    for (std::size_t i = 0; i < 2; ++i) {
      std::set<std::uint64_t> told, denied;
      for (const auto& [id, digest] : sides[i]) {
        const auto held = sides[1 - i].find(id);
        const bool is_known = held != sides[1 - i].end();
        if (digest != 0 && (!is_known || (held->second != 0 && held->second != digest))) told.insert(id);
        if (digest != 0 && is_known && held->second == 0) denied.insert(id);
        if (digest == 0 && is_known && held->second != 0) told.insert(id);
      }
      CHECK(done.denied[i] == denied);
      CHECK(done.told[i] == told);
    }
  }
}

TEST_CASE("equal tables need one description, and tell nothing") {
  auto rng = test_rng("equal");
  for (const std::size_t n : {0U, 1U, 16U, 17U, 256U, 257U, 1'000U, 10'000U}) {
    const Leaves all = random_leaves(rng, n);
    const Exchange done = reconcile(all, all);
    CHECK(done.turns == 1);
    CHECK(done.bytes < 2'200);
    CHECK(done.told[0].empty());
    CHECK(done.alike[1].size() == n);
  }
}

TEST_CASE("a thousand members with ten differences: three turns and 5 KB; ten thousand with a hundred: 20 ms of CPU") {
  auto rng = test_rng("cost");
  const Leaves thousand = random_leaves(rng, 1'000);
  const Exchange small = reconcile(thousand, changed(rng, thousand, 10));
  CHECK(small.turns <= 3);
  CHECK(small.bytes < 5'000);
  const Leaves many = random_leaves(rng, 10'000);
  std::clock_t best = CLOCKS_PER_SEC;
  for (int i = 0; i < 5; ++i) {
    const Exchange large = reconcile(many, changed(rng, many, 100));
    CHECK(large.turns <= 4);
    CHECK(large.bytes < 30'000);
    best = std::min(best, std::max(large.cost[0], large.cost[1]));
  }
  MESSAGE("CPU of the slower side: " << 1e3 * static_cast<double>(best) / CLOCKS_PER_SEC << " ms");
  CHECK(best < CLOCKS_PER_SEC / 50);
}

TEST_CASE("a peer whose lists are out of order or place, or that is never satisfied, is given up") {
  auto rng = test_rng("liar");
  const Leaves all = random_leaves(rng, 1'000);
  const auto takes = [&](const TreeView& view) { return Reconciliation(tree_of(all)).take(view); };
  const std::uint64_t prefix = 0xab00'0000'0000'0000;
  CHECK(takes({{{prefix, 2, 0, 2}}, {1, 2}, {prefix + 1, prefix + 2}, {}, {}}));
  CHECK_FALSE(takes({{{prefix, 2, 0, 2}}, {1, 2}, {prefix + 2, prefix + 1}, {}, {}}));
  CHECK_FALSE(takes({{{prefix, 2, 0, 2}}, {1, 2}, {prefix + 1, prefix + 1}, {}, {}}));
  CHECK_FALSE(takes({{{prefix, 2, 0, 1}}, {1}, {1}, {}, {}}));

  Reconciliation compared(tree_of(all));  // another tree each round
  std::size_t described = 0;
  for (;;) {
    TreeView lie{{{0, 0, 2, 0}}, {}, {}, {}, {}};
    for (int i = 0; i < 256; ++i) lie.digests.push_back(1 + rng.below(~std::uint64_t{0}));
    if (!compared.take(lie)) break;
    TreeView answer;
    compared.describe(answer, 1'000'000);
    described += answer.branches.size();
    REQUIRE(described <= Reconciliation::kDescribedMost);
  }
  CHECK(described > Reconciliation::kDescribedMost - 257);
  CHECK(compared.found().size() <= all.size());
}
