// Whom a node contacts, by what kind of cluster it is in and by what it has met with.
#include "node/core/impl.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <doctest/doctest.h>

#include <set>

namespace quorumor {
namespace {

constexpr int kRounds = 4000;

// Node 0, and 15 members in four networks: 1, 2, 3, 0, 1 ...
struct Sampling {
  explicit Sampling(bool shared_secret, bool defense = true) {
    ClusterParameters parameters;
    parameters.defense = defense;
    if (!defense) parameters.beta_ppm = 0;
    world.set_parameters(parameters);
    world.set_shared_secret(shared_secret);
    sim::start_formed(world, 16, {}, 4);  // each zone is a /16
  }
  NodeParts& own() { return CoreAccess::impl(world.core(0)).state; }
  // How often node 3 is drawn among itself and the four members of network 1.
  double share_of_the_lone() {
    int drawn = 0;
    NodeParts& s = own();
    const auto fits = [&](const Member& m) {
      const std::size_t node = *world.find(m.id());
      return node == 3 || node % 4 == 1;
    };
    for (int round = 0; round < kRounds; ++round) {
      const Member* const one = s.sampler.draw_one(s.table.all(), fits);
      REQUIRE(one != nullptr);
      drawn += *world.find(one->id()) == 3 ? 1 : 0;
    }
    return static_cast<double>(drawn) / kRounds;
  }

  sim::World world{1};
};

TEST_CASE("sampler: by member where an authority admits, by network where identities are free") {
  CHECK(Sampling(false).share_of_the_lone() == doctest::Approx(0.2).epsilon(0.15));
  CHECK(Sampling(true).share_of_the_lone() == doctest::Approx(0.5).epsilon(0.06));
  CHECK(Sampling(true, false).share_of_the_lone() == doctest::Approx(0.2).epsilon(0.15));  // without the defense
}

// All networks are in one /8: each /16 has a quarter of the draws there, and a named range as much as the whole /8.
TEST_CASE("sampler: a range that the operator has named counts as much as the /8 around it") {
  Sampling sampling(true);
  NodeParts& s = sampling.own();
  const auto share_of_network_3 = [&] {
    int drawn = 0;
    for (int round = 0; round < kRounds; ++round) {
      const Member* const one = s.sampler.draw_one(s.table.all(), [&](const Member& m) { return &m != s.self; });
      drawn += *sampling.world.find(one->id()) % 4 == 3 ? 1 : 0;
    }
    return static_cast<double>(drawn) / kRounds;
  };
  CHECK(share_of_network_3() == doctest::Approx(0.25).epsilon(0.12));
  s.sampler.set_groups(Groups({AddressRange::parse("11.3.0.0/16").value()}));
  CHECK(share_of_network_3() == doctest::Approx(0.5).epsilon(0.06));
}

TEST_CASE("sampler: elsewhere means another zone or network, as long as there are members in one") {
  Sampling sampling(false);
  NodeParts& s = sampling.own();
  const auto index = [&](const Member& m) { return *sampling.world.find(m.id()); };
  for (Member* const m : s.table.all())
    const_cast<std::string_view&>(m->credential->credential.zone) = index(*m) < 8 ? "west" : "east";
  const Member* const than = s.table.find(sampling.world.id(1));  // in the west
  for (int round = 0; round < 300; ++round) {
    const Member* const any =
        s.sampler.draw_elsewhere(s.table.all(), {&than, 1}, [&](const Member& m) { return &m != s.self; });
    CHECK((index(*any) >= 8 && index(*any) % 4 != 1));
    const Member* const west =
        s.sampler.draw_elsewhere(s.table.all(), {&than, 1}, [&](const Member& m) { return index(m) < 3; });
    CHECK(west != than);
  }
  CHECK(s.sampler.draw_elsewhere(s.table.all(), {&than, 1}, [&](const Member& m) { return &m == than; }) == nullptr);
}

TEST_CASE("sampler: members that are drawn at once are in different networks") {
  Sampling sampling(false);
  NodeParts& s = sampling.own();
  for (int round = 0; round < 300; ++round) {
    std::set<std::size_t> networks;
    for (const Member* const m : s.sampler.draw_spread(s.table.all(), 4, [](const Member&) { return true; })) {
      networks.insert(*sampling.world.find(m->id()) % 4);
    }
    REQUIRE(networks.size() == 4);
  }
}

TEST_CASE("sampler: draws follow from the secret generator, and from nothing that others can know") {
  for (const bool shared_secret : {false, true}) {
    const auto draws = [&](std::uint8_t secret) {
      Sampling sampling(shared_secret);
      NodeParts& s = sampling.own();
      s.secret_rng = Drbg(ByteArray<32>{std::byte{secret}}, "secret");
      std::vector<NodeId> out;
      for (int i = 0; i < 20; ++i)
        out.push_back(s.sampler.draw_one(s.table.all(), [](const Member&) { return true; })->id());
      return out;
    };
    CHECK(draws(1) == draws(1));
    CHECK(draws(1) != draws(2));
  }
}

TEST_CASE("second look: it follows a join by a sync that the peer has begun") {
  sim::World world(7);
  test::form_cluster(world, 4);
  const auto dialled = world.add(test::spec("n4"));
  world.start(dialled);
  world.join(0, {world.endpoint(dialled)});
  REQUIRE(world.run_until([&] { return world.peek(dialled).stats().joined; }, 10s));
  CHECK(CoreAccess::impl(world.core(dialled)).second_look.next_deadline().has_value());
}

// The honest members share the zone of the liar that has taught this node, and its two friends are elsewhere.
TEST_CASE("second look: two liars in other groups do not get all of them") {
  Sampling sampling(false);
  sim::World& world = sampling.world;
  world.run_for(1s);
  auto& impl = CoreAccess::impl(world.core(0));
  for (Member* const m : impl.state.table.all())
    const_cast<std::string_view&>(m->credential->credential.zone) = *world.find(m->id()) % 12 == 2 ? "east" : "west";
  std::size_t of_liars = 0, of_honest = 0;
  for (int round = 0; round < 5; ++round) {
    impl.second_look.on_synced(world.id(1));
    while (const auto at = impl.second_look.next_deadline()) {
      world.run_for(*at - world.now() - 1us);
      world.act(0, [&](NodeCore&) {
        impl.begin(world.now());
        impl.state.now = *at;
        impl.second_look.on_timer();
        impl.state.now = world.now();
        for (const Output& ping : impl.state.out.list()) {
          ++(*world.find(std::get<Transmit>(ping).to) % 12 == 2 ? of_liars : of_honest);
        }
        return std::span<const Output>{};
      });
    }
  }
  CHECK(of_liars + of_honest == 5 * 2 * SecondLook::kLooks);
  CHECK(of_liars >= 5 * SecondLook::kLooks);
  CHECK(of_honest >= 3 * SecondLook::kLooks);
}

TEST_CASE("sampler: who has forged lately is drawn only if nobody else fits") {
  Sampling sampling(false);
  NodeParts& s = sampling.own();
  Member& forger = *s.table.find(sampling.world.id(5));
  const auto any = [&](const Member& m) { return &m != s.self; };
  const auto count = [&] {
    int drawn = 0;
    for (int round = 0; round < 300; ++round) drawn += s.sampler.draw_one(s.table.all(), any) == &forger ? 1 : 0;
    return drawn;
  };
  CHECK(count() > 0);
  REQUIRE(s.quotas.take(s.now, forger, Channel::forgeries));
  CHECK(count() == 0);
  CHECK(s.sampler.draw_one(s.table.all(), [&](const Member& m) { return &m == &forger; }) == &forger);
  CHECK(s.sampler.draw(s.table.all(), 16, any).size() == 14);
  sampling.world.run_for(11s);
  CHECK(count() > 0);
}

}  // namespace
}  // namespace quorumor
