// Who is drawn, and how often: a member that is drawn more often than others could control what a node hears.
#include "defense/sampling/draw.h"
#include "crypto/primitives/drbg.h"

#include <doctest/doctest.h>

#include <map>
#include <numeric>
#include <set>

namespace quorumor {
namespace {

// Items 0 to n - 1, of which every `step`-th fits.
struct DrawList {
  explicit DrawList(std::size_t n, int every = 1) : items(n), step(every) {
    std::iota(items.begin(), items.end(), 0);
    for (int& item : items) all.push_back(&item);
  }
  auto pick(Rng& rng, std::size_t count) const {
    return draw<4>(rng, all, count, [this](int item) { return item % step == 0; });
  }
  std::vector<int> items;
  std::vector<int*> all;
  int step;
};

TEST_CASE("draw: what fits, distinct, and no more than there is") {
  Drbg rng(ByteArray<32>{}, "draw test");
  CHECK(DrawList(0).pick(rng, 3).empty());
  CHECK(DrawList(9).pick(rng, 0).empty());
  CHECK(DrawList(9, 4).pick(rng, 4).size() == 3);       // 0, 4, 8
  CHECK(DrawList(1000, 500).pick(rng, 4).size() == 2);  // too few for luck to find them
  CHECK(draw_one(rng, DrawList(1000).all, [](int) { return false; }) == nullptr);
  for (int round = 0; round < 1000; ++round) {
    const auto drawn = DrawList(40, 3).pick(rng, 4);
    REQUIRE(drawn.size() == 4);
    for (std::size_t i = 0; i < 4; ++i) {
      for (std::size_t j = 0; j < i; ++j) CHECK(drawn[i] != drawn[j]);
    }
  }
}

// Each pair of the five that fit, in either order: twenty of them. By luck, by a walk, and by both.
TEST_CASE("draw: each set has the same chance, and each order") {
  Drbg rng(ByteArray<32>{}, "draw test");
  for (const auto& of : {std::pair{std::size_t{5}, 1}, {std::size_t{20}, 4}, {std::size_t{50}, 10}}) {
    CAPTURE(of.first);
    const DrawList list(of.first, of.second);
    std::map<std::pair<int, int>, int> counts;
    for (int round = 0; round < 40'000; ++round) {
      const auto drawn = list.pick(rng, 2);
      REQUIRE(drawn.size() == 2);
      ++counts[{*drawn[0], *drawn[1]}];
    }
    CHECK(counts.size() == 20);
    for (const auto& [pair, count] : counts) {
      CHECK(count > 1800);  // of 2000; the deviation is 44
      CHECK(count < 2200);
    }
  }
}

// `members[i]` is the address of member i.
struct SpreadList {
  explicit SpreadList(std::vector<Endpoint> of) : members(std::move(of)) {
    for (Endpoint& e : members) all.push_back(&e);
  }
  template <std::size_t Count>
  auto pick(Rng& rng) const {
    const auto any = [](const Endpoint&) { return true; };
    return draw_spread<Count>(rng, all, Count, any, [](const Endpoint& e) -> const Endpoint& { return e; });
  }
  std::vector<Endpoint> members;
  std::vector<Endpoint*> all;
};

std::vector<Endpoint> in_one_network(std::uint8_t network, std::size_t count) {
  std::vector<Endpoint> out;
  for (std::size_t i = 0; i < count; ++i) {
    out.push_back(Endpoint::v4(10, network, static_cast<std::uint8_t>(i / 200), static_cast<std::uint8_t>(i % 200), 1));
  }
  return out;
}

TEST_CASE("draw_spread: liars in many networks are drawn no more often than honest members that share one" *
          doctest::test_suite("figures")) {
  std::vector<Endpoint> members = in_one_network(1, 90);
  for (std::uint8_t i = 0; i < 10; ++i) members.push_back(Endpoint::v4(static_cast<std::uint8_t>(20 + i), 0, 0, 1, 1));
  const SpreadList list(std::move(members));
  Drbg rng(ByteArray<32>{}, "draw test");
  std::vector<int> counts(list.members.size());
  constexpr int kRounds = 340'000;
  for (int round = 0; round < kRounds; ++round) {
    for (const Endpoint* e : list.pick<3>(rng)) ++counts[static_cast<std::size_t>(e - list.members.data())];
  }
  const double expected = 3.0 * kRounds / 100;
  double chi_square = 0;
  for (const int count : counts) chi_square += (count - expected) * (count - expected) / expected;
  CHECK(chi_square < 149);  // 99 degrees of freedom: one true generator in a thousand exceeds this
  int liars = 0;
  for (std::size_t i = 90; i < 100; ++i) liars += counts[i];
  CHECK(liars < 1.02 * 10 * expected);
}

TEST_CASE("draw_spread: a tenth of the members, in one network, hardly ever gets two places of three") {
  std::vector<Endpoint> members = in_one_network(1, 20);
  for (std::uint8_t i = 0; i < 180; ++i) members.push_back(Endpoint::v4(10, static_cast<std::uint8_t>(i + 2), 0, 1, 1));
  const SpreadList list(std::move(members));
  Drbg rng(ByteArray<32>{}, "draw test");
  int together = 0;
  for (int round = 0; round < 100'000; ++round) {
    const auto drawn = list.pick<3>(rng);
    const auto of_one =
        std::count_if(drawn.begin(), drawn.end(), [](const Endpoint* e) { return e->address[1] == std::byte{1}; });
    together += of_one >= 2 ? 1 : 0;
  }
  CHECK(together < 300);  // 2,700 without the spread
}

TEST_CASE("draw_spread: four of six in one network never get all three places") {
  std::vector<Endpoint> members = in_one_network(1, 4);
  for (const std::uint8_t network : {std::uint8_t{0}, std::uint8_t{9}})
    members.push_back(Endpoint::v4(10, network, 0, 1, 1));
  const SpreadList list(std::move(members));
  Drbg rng(ByteArray<32>{}, "draw test");
  for (int round = 0; round < 1000; ++round) {
    const auto drawn = list.pick<3>(rng);
    CHECK(std::any_of(drawn.begin(), drawn.end(), [](const Endpoint* e) { return e->address[1] != std::byte{1}; }));
  }
}

TEST_CASE("draw_spread: distinct, and all that there are if there are few") {
  Drbg rng(ByteArray<32>{}, "draw test");
  for (std::size_t n = 0; n < 20; ++n) {
    const SpreadList list(in_one_network(1, n));
    for (int round = 0; round < 50; ++round) {
      const auto drawn = list.pick<5>(rng);
      REQUIRE(drawn.size() == std::min<std::size_t>(n, 5));
      CHECK(std::set<const Endpoint*>(drawn.begin(), drawn.end()).size() == drawn.size());
    }
  }
}

}  // namespace
}  // namespace quorumor
