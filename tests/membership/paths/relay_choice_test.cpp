// Which relays a hidden member depends on: designated ones if there are any, and never only those that it names.
#include "membership/parts/routing/reserve_relays.h"
#include "site.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct RelaySite : Site {
  using Site::Site;
  void designate(Index node) {
    world.crash(node);
    world.set_roles(node, {std::string(kRelayRole)});
    world.start(node);
  }
  std::vector<Index> sorted_relays_of(Index node) {
    auto relays = relays_of(node);
    std::ranges::sort(relays);
    return relays;
  }
};

}  // namespace

TEST_CASE("reserve relays: their number covers all liars where few members are open") {
  CHECK(count_reserve_relays(0, 10) == 0);
  CHECK(count_reserve_relays(3, 10) == 3);
  CHECK(count_reserve_relays(13, 10) == 12);
  CHECK(count_reserve_relays(33, 30) == 32);
  CHECK(count_reserve_relays(1000, 100) == 4);
  CHECK(count_reserve_relays(103, 100) == kReserveRelaysMax);
}

TEST_CASE("designated relays replace the others, and an accusation brings no other back") {
  RelaySite site(10);
  const auto device = site.hide();
  site.settle();
  const std::vector<Site::Index> designated{7, 8, 9};
  REQUIRE(site.sorted_relays_of(device) != designated);
  for (const auto node : designated) site.designate(node);
  site.settle(20s);
  CHECK(site.sorted_relays_of(device) == designated);
  sim::with_core(site.world, device, [](auto& core) { core.state.effects.post(SelfAccused{}); });
  site.settle();
  CHECK(site.sorted_relays_of(device) == designated);

  site.world.crash(8);
  site.world.crash(9);
  site.world.run_for(30s);
  const auto relays = site.sorted_relays_of(device);
  CHECK(relays.size() >= OwnRelays::kRelaysWanted);  // one designated relay is not enough
  CHECK(relays.back() == 7);
}

TEST_CASE("reserve relays: they follow a member that moves, but not a lying relay that unwraps its frame") {
  RelaySite site(10);
  const auto router = site.router();
  const auto device = site.add(router);
  site.settle(30s);
  const auto reserves = reserve_relays_of(site.state(device), site.member(device, device));
  REQUIRE_FALSE(reserves.empty());
  const auto reserve = *site.world.find(reserves.front()->id());
  const auto named = site.relays_of(device);
  const auto liar = named.at(0), prober = named.at(1);
  site.world.set_reachable(
      [&](Site::Index from, Site::Index to) { return to != device || std::ranges::count(named, from) == 0; });
  const auto arrives_through_reserve = [&] {
    const auto& nacks = site.state(device).counters.messages_in[static_cast<std::size_t>(MessageKind::nack)];
    const std::uint64_t before = nacks;
    sim::with_core(site.world, prober, [&](auto& core) {
      core.sender.send(site.member(device, prober), core.sender.blank(MessageKind::nack),
                       Sender::bare(by_relay(site.world.id(reserve))));
    });
    site.world.run_for(100ms);
    return nacks > before;
  };
  arrives_through_reserve();  // the reserve relay challenges the address first
  REQUIRE(arrives_through_reserve());

  ByteVector unwrapped;
  sim::with_core(site.world, device, [&](auto& core) {
    ByteArray<limits::kDatagram> space;
    unwrapped =
        to_vector(core.sender.seal_bare(site.member(reserve, device), core.sender.blank(MessageKind::nack), space));
  });
  site.world.inject(reserve, site.world.endpoint(liar), unwrapped);
  CHECK(arrives_through_reserve());

  for (int move = 0; move < 2; ++move) {  // two, so that a regular keepalive cannot explain both
    site.world.renumber(router);
    sim::with_core(site.world, device, [](auto& core) { core.network.on_moved(); });
    site.world.run_for(100ms);
    arrives_through_reserve();
    CHECK(arrives_through_reserve());
  }
}
