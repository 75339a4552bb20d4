#include "membership/spread/zone_lab.h"
#include "services/broadcast/tree.h"

#include <set>

namespace quorumor::test {
namespace {

using Index = ZoneLab::Index;

Tree& tree_of(ZoneLab& lab, Index node) { return static_cast<Tree&>(lab.state(node).services.get<Broadcast>()); }

std::set<Index> crossings_of(ZoneLab& lab, Index node) {
  std::set<Index> members;
  for (const auto& crossing : tree_of(lab, node).crossings().all()) {
    members.insert(*lab.world.find(crossing.link.member->id()));
  }
  return members;
}

// Drops the large datagrams that the rule names. Only those carry an event of this test.
void withhold(ZoneLab& lab, std::function<bool(Index, Index)> rule) {
  lab.world.set_path([rule = std::move(rule)](Index from, Index to, Bytes datagram) {
    return sim::PathEffect{datagram.size() > 400 && rule(from, to), {}};
  });
}

TEST_CASE("crossings: an event enters each other zone twice, from its origin, and needs no second crossing") {
  ZoneLab lab({4, 4, 4});
  std::size_t copies = 0;
  lab.world.set_tap([&](Index from, const Transmit& t) {
    if (t.datagram.size() <= 400 || !lab.crosses(from, lab.world.destination(from, t.to))) return;
    CHECK(from == 1);
    ++copies;
  });
  REQUIRE_FALSE(lab.world.broadcast(1, "news", std::string(400, 'x')));
  lab.world.run_for(50ms);
  CHECK(lab.delivered() == 12);
  lab.world.run_for(15s);
  CHECK(copies == 2 * Crossings::kCopies);
}

TEST_CASE("crossings: the second copy stands in for the first, and links do not last") {
  ZoneLab lab({4, 8});
  REQUIRE(lab.spreads_event(0, 400));
  std::set<Index> used = crossings_of(lab, 0);
  REQUIRE(used.size() == 2);
  const Index first = *lab.world.find(tree_of(lab, 0).crossings().all().front().link.member->id());
  withhold(lab, [first](Index from, Index to) { return from == 0 && to == first; });
  lab.world.clear_events();
  REQUIRE_FALSE(lab.world.broadcast(0, "news", std::string(400, 'y')));
  lab.world.run_for(160ms);
  CHECK(lab.delivered() >= 11);

  for (int i = 0; i < 3; ++i) {
    lab.world.run_for(Crossings::kLifetime);
    REQUIRE(lab.spreads_event(0));
    used.merge(crossings_of(lab, 0));
  }
  CHECK(used.size() > 2);
}

TEST_CASE("crossings: ids in pings repair an event of which no copy has crossed") {
  for (const bool repairs : {true, false}) {
    ZoneLab lab({8, 8});
    if (!repairs) lab.switch_off(&Ablation::zone_repair);
    withhold(lab, [&](Index from, Index to) { return from == 0 && lab.crosses(from, to); });
    REQUIRE_FALSE(lab.world.broadcast(0, "news", std::string(400, 'x')));
    lab.world.run_for(2900ms);  // after 3 s, a member that has noticed the gap syncs with the origin
    CHECK(lab.delivered() == (repairs ? 16 : 8));
  }
}

TEST_CASE("crossings: ids in pings reach a member whose links bring nothing") {
  ZoneLab lab({16, 4});
  REQUIRE(lab.spreads_event(16));
  lab.world.run_for(RecentRumors::kKept);
  std::set<Index> links;
  for (const Neighbour& link : tree_of(lab, 1).links()) links.insert(*lab.world.find(link.member->id()));
  withhold(lab, [&](Index from, Index to) { return to == 1 && (from == 16 || links.contains(from)); });
  lab.world.clear_events();
  REQUIRE_FALSE(lab.world.broadcast(16, "news", std::string(400, 'x')));
  lab.world.run_for(200ms);
  const auto has_event = [&](Index node) {
    return std::ranges::any_of(lab.world.events(), [node](const sim::Recorded& r) {
      return r.node == node && r.event.kind == Event::Kind::user_event;
    });
  };
  REQUIRE_FALSE(has_event(1));
  Index stranger = 2;
  while (stranger < 16 && (links.contains(stranger) || !has_event(stranger))) ++stranger;
  REQUIRE(stranger < 16);
  sim::with_core(lab.world, stranger, [&](auto& core) { core.probes.ping(lab.member(1, stranger), {}); });
  lab.world.run_for(200ms);
  CHECK(has_event(1));
}

}  // namespace
}  // namespace quorumor::test
