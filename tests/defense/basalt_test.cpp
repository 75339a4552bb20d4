// The view against a naive model (tests/model), and whom it prefers.
#include "defense/sampling/basalt.h"
#include "crypto/primitives/drbg.h"
#include "defense/sampling/draw_by_network.h"

#include <doctest/doctest.h>

#include <map>
#include <numeric>
#include <set>
#include <string>

#include "model/basalt_model.h"

namespace quorumor {
namespace {

using Peer = std::uint32_t;

Drbg test_rng(const char* label) { return {ByteArray<32>{}, label}; }

NetworkHashes hashes_at(const Endpoint& address, Peer peer) {
  ByteArray<4> id;
  store_le<std::uint32_t>(id.data(), peer);
  return Groups{}.hash(ByteArray<16>{std::byte{7}}, address, id);
}

TEST_CASE("basalt: each slot holds the lowest of all peers ever offered, in whatever order and however often") {
  constexpr std::size_t kSlots = 12;
  Drbg rng = test_rng("basalt model");
  for (int round = 0; round < 200; ++round) {
    const std::string label = std::to_string(round);
    Drbg secrets = test_rng(label.c_str()), same = test_rng(label.c_str());
    Basalt<Peer> view;
    view.restart(secrets, kSlots);
    test::BasaltModel<Peer> model(same, kSlots);
    for (int i = 0; i < 40; ++i) {
      const auto peer = static_cast<Peer>(rng.below(60));
      // Few networks, so that every level decides sometimes.
      const auto address = Endpoint::v4(static_cast<std::uint8_t>(peer % 3), static_cast<std::uint8_t>(peer % 5 % 2), 0,
                                        static_cast<std::uint8_t>(peer), 1);
      view.offer(peer, hashes_at(address, peer));
      model.offer(peer, hashes_at(address, peer));
      for (std::size_t slot = 0; slot < kSlots; ++slot) {
        REQUIRE(view[slot] != nullptr);
        REQUIRE(*view[slot] == model.at(slot));
      }
    }
  }
}

TEST_CASE("basalt: a new seed gets the best of the view, in turn, and the peer that leaves is told") {
  Drbg rng = test_rng("basalt rotation");
  Basalt<Peer> view;
  view.restart(rng, 4);
  CHECK(view[0] == nullptr);
  CHECK(view.choose() == nullptr);
  for (Peer peer = 0; peer < 100; ++peer) view.offer(peer, hashes_at(Endpoint{}, peer));
  for (int turn = 0; turn < 40; ++turn) {
    std::set<Peer> before;
    for (std::size_t slot = 0; slot < 4; ++slot) before.insert(*view[slot]);
    const Peer first = *view[static_cast<std::size_t>(turn) % 4];
    CHECK(view.rotate(rng) == first);
    for (std::size_t slot = 0; slot < 4; ++slot) CHECK(before.contains(*view[slot]));
  }
}

TEST_CASE(
    "basalt: a slot that was emptied holds the same peer again once it was offered all; with a new seed, others") {
  Drbg rng = test_rng("basalt emptied");
  Basalt<Peer> view;
  view.restart(rng, 8);
  const auto offer_all = [&](std::size_t slot) {
    for (Peer peer = 0; peer < 500; ++peer) view.offer_to(slot, peer, hashes_at(Endpoint{}, peer));
  };
  int changed = 0;
  for (std::size_t slot = 0; slot < 8; ++slot) offer_all(slot);
  for (std::size_t slot = 0; slot < 8; ++slot) {
    const Peer before = *view[slot];
    view.empty(slot);
    CHECK(view[slot] == nullptr);
    offer_all(slot);
    CHECK(*view[slot] == before);
    view.renew(slot, rng);
    offer_all(slot);
    changed += *view[slot] != before ? 1 : 0;
  }
  CHECK(changed >= 6);
}

TEST_CASE("basalt: the least hit slot is chosen first, and who is offered again and again is chosen later") {
  Drbg rng = test_rng("basalt hits");
  Basalt<Peer> view;
  view.restart(rng, 8);
  for (Peer peer = 0; peer < 1000; ++peer) view.offer(peer, hashes_at(Endpoint{}, peer));
  std::map<Peer, int> slots, chosen;
  for (std::size_t slot = 0; slot < 8; ++slot) ++slots[*view[slot]];
  for (int i = 0; i < 80; ++i) ++chosen[*view.choose()];
  for (const auto& [peer, count] : slots) CHECK(std::abs(chosen[peer] - 10 * count) <= 2);
  const Peer loud = *view[3];
  for (int i = 0; i < 50; ++i) view.offer(loud, hashes_at(Endpoint{}, loud));
  for (int i = 0; i < 80; ++i) CHECK(*view.choose() != loud);
}

TEST_CASE("networks: the prefixes that count, for both families; the port does not") {
  const auto same = [](const char* a, const char* b) {
    const NetworkHashes x = hashes_at(*Endpoint::parse(a), 1), y = hashes_at(*Endpoint::parse(b), 1);
    std::size_t levels = 0;
    while (levels < 3 && x[levels] == y[levels]) ++levels;
    CHECK(x[3] == y[3]);
    return levels;
  };
  CHECK(same("10.1.2.3:1", "11.1.2.3:1") == 0);
  CHECK(same("10.1.2.3:1", "10.9.2.3:1") == 1);
  CHECK(same("10.1.2.3:1", "10.1.9.3:1") == 2);
  CHECK(same("10.1.2.3:1", "10.1.2.9:2") == 3);
  CHECK(same("[2001:db8:1:1::1]:1", "[2001:db9:1:1::1]:1") == 0);
  CHECK(same("[2001:db8:1:1::1]:1", "[2001:db8:2:1::1]:1") == 1);
  CHECK(same("[2001:db8:1:1::1]:1", "[2001:db8:1:2::1]:1") == 2);
  CHECK(same("[2001:db8:1:1::1]:1", "[2001:db8:1:1:9::1]:2") == 3);
}

// --- draws from a complete list ---

struct Listed {
  explicit Listed(std::vector<Endpoint> at) : addresses(std::move(at)), items(addresses.size()) {
    std::iota(items.begin(), items.end(), Peer{0});
    for (Peer& item : items) all.push_back(&item);
  }
  template <std::size_t Count, class Fits>
  auto draw(Rng& rng, const Fits& fits) {
    return draw_by_network<Count>(rng, view, all, Count, fits, [this](const ByteArray<16>& secret, Peer peer) {
      ByteArray<4> id;
      store_le<std::uint32_t>(id.data(), peer);
      return Groups{}.hash(secret, addresses[peer], id);
    });
  }
  std::vector<Endpoint> addresses;
  std::vector<Peer> items;
  std::vector<Peer*> all;
  Basalt<Peer*> view;
};

TEST_CASE("draw_by_network: a thousand identities in one /24 are drawn as often as one member elsewhere" *
          doctest::test_suite("figures")) {
  std::vector<Endpoint> at;
  for (std::uint8_t i = 0; i < 20; ++i) at.push_back(Endpoint::v4(static_cast<std::uint8_t>(10 + i), 0, 0, 1, 1));
  for (int i = 0; i < 1000; ++i) at.push_back(Endpoint::v4(99, 1, 1, static_cast<std::uint8_t>(i % 250), 1));
  Listed list(std::move(at));
  Drbg rng = test_rng("sybils");
  std::array<int, 21> counts{};  // of each network
  constexpr int kRounds = 21'000;
  for (int round = 0; round < kRounds; ++round) {
    const auto drawn = list.draw<1>(rng, [](Peer) { return true; });
    REQUIRE(drawn.size() == 1);
    ++counts[std::min<Peer>(*drawn[0], 20)];
  }
  double chi_square = 0;
  for (const int count : counts) chi_square += (count - 1000.0) * (count - 1000.0) / 1000;
  CHECK(chi_square < 45.3);  // 20 degrees of freedom: one true generator in a thousand exceeds this
}

TEST_CASE("draw_by_network: in one network, all members have the same chance") {
  std::vector<Endpoint> at;
  for (std::uint8_t i = 0; i < 50; ++i) at.push_back(Endpoint::v4(10, 0, 0, i, 1));
  Listed list(std::move(at));
  Drbg rng = test_rng("one network");
  std::array<int, 50> counts{};
  for (int round = 0; round < 20'000; ++round) {
    for (const Peer* peer : list.draw<3>(rng, [](Peer) { return true; })) ++counts[*peer];
  }
  double chi_square = 0;
  for (const int count : counts) chi_square += (count - 1200.0) * (count - 1200.0) / 1200;
  CHECK(chi_square < 85.4);  // 49 degrees of freedom
}

TEST_CASE("draw_by_network: what fits, distinct, and all that there are if there are few") {
  std::vector<Endpoint> at;
  for (std::uint8_t i = 0; i < 40; ++i)
    at.push_back(Endpoint::v4(static_cast<std::uint8_t>(i < 39 ? 10 : 11), 0, i, 1, 1));
  Listed list(std::move(at));
  Drbg rng = test_rng("few");
  for (Peer fitting = 0; fitting <= 40; ++fitting) {
    const auto drawn = list.draw<5>(rng, [&](Peer peer) { return peer >= 40 - fitting; });
    REQUIRE(drawn.size() == std::min<std::size_t>(fitting, 5));
    CHECK(std::set<const Peer*>(drawn.begin(), drawn.end()).size() == drawn.size());
    for (const Peer* peer : drawn) CHECK(*peer >= 40 - fitting);
  }
}

}  // namespace
}  // namespace quorumor
