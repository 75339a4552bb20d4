// Closed ports and small MTUs, in simulated clusters.
#include "site.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("a member without UDP uses its relays' streams, and returns to UDP when it can") {
  Site site(6);
  const auto hidden = site.hide(), blocked = site.add(std::nullopt, {.is_udp_blocked = true});
  site.settle(15s);
  CHECK(site.state(blocked).reach.lacks_udp);
  CHECK(site.relays_of(blocked).size() == 3);
  CHECK(site.path(site.relays_of(blocked).front(), blocked) == PathKind::stream);
  for (Site::Index other = 0; other <= hidden; ++other) {
    CHECK_FALSE(site.state(other).reach.lacks_udp);
    CHECK(site.chat(other, blocked, 2) == 2);
    CHECK(site.chat(blocked, other, 2) == 2);
  }
  CHECK(site.stays_calm(70s));
  CHECK(site.syncs(hidden, blocked));
  site.world.set_ports(blocked, {});
  CHECK(site.stays_calm(40s));
  CHECK(site.state(blocked).reach == Reach{});
}

TEST_CASE("a cluster without UDP works by TCP, also behind a router") {
  Site site(4, 1, {.is_udp_blocked = true});
  const auto hidden = site.add(site.router(), {.is_udp_blocked = true});
  site.settle(45s);
  CHECK(site.path(1, 2) == PathKind::stream);
  CHECK(site.relays_of(hidden).size() == 3);
  CHECK(site.stays_calm(70s));
  CHECK(site.spreads_event(2));
  site.world.crash(3);
  CHECK(site.world.run_until([&] { return site.world.all_see(MemberState::dead, 3); }, 30s));
}

TEST_CASE("the only open member with UDP does not take its witness's lack of UDP for its own") {
  Site site(1);
  const auto first = site.hide();
  site.hide();
  const auto blocked = site.add(std::nullopt, {.is_udp_blocked = true});
  site.settle(90s);
  REQUIRE(site.state(blocked).reach.lacks_udp);
  CHECK_FALSE(site.state(0).reach.lacks_udp);
  CHECK(site.path(first, 0) == PathKind::direct);
}

TEST_CASE("syncs use tunnels where only the seed accepts TCP") {
  Site site(1);
  for (int i = 0; i < 4; ++i) site.add(std::nullopt, {.is_tcp_closed = true});
  site.settle(20s);
  CHECK(site.state(1).synced_with.size() == kSyncsToDeclare);
  CHECK(site.syncs(1, 2));
  site.world.crash(4);
  CHECK(site.world.run_until([&] { return site.world.all_see(MemberState::dead, 4); }, 22s));
}

TEST_CASE("long datagrams pass a small MTU in parts") {
  Site site(3);
  const auto narrow = site.add(std::nullopt, {.datagram_max = 548}),
             hidden = site.add(site.router(), {.datagram_max = 548});
  site.settle();
  CHECK(site.state(narrow).reach.is_narrow);
  CHECK(site.state(hidden).reach.is_narrow);
  CHECK(site.spreads_event(hidden, 500));
  CHECK(site.total(&Counters::datagrams_split) > 0);
  CHECK(site.syncs(narrow, hidden));
}

TEST_CASE("a sync passes a tunnel that loses and repeats frames") {
  Site site(3);
  const auto a = site.hide(), b = site.hide();
  site.settle();
  site.world.set_loss(100'000);
  site.world.set_duplication(100'000);
  CHECK(site.syncs(a, b));
  site.world.set_loss(0);
  site.world.run_for(20s);
  for (const auto node : {a, b}) CHECK(CoreAccess::impl(site.world.core(node)).network.tunnels.size() == 0);
}

TEST_CASE("members without UDP that nobody can dial use the seed as their relay") {
  Site site(1, 1, {.is_udp_blocked = true});
  for (int i = 0; i < 4; ++i) site.add(std::nullopt, {.is_udp_blocked = true, .is_tcp_closed = true});
  site.settle(60s);
  CHECK(site.relays_of(2) == std::vector<Site::Index>{0});
  CHECK(site.stays_calm(60s));
}

TEST_CASE("responses that a stream delivers after the check show that UDP is missing, but only if it is") {
  for (const bool is_udp_blocked : {true, false}) {
    CAPTURE(is_udp_blocked);
    constexpr Site::Index kNode = 3;
    Site site(4);
    site.settle();
    for (Site::Index other = 0; other < kNode; ++other)  // opens the streams
      site.send(kNode, other, path::Response{}, by_stream(site.world.id(other)));
    site.world.run_for(1s);
    site.world.set_ports(kNode, {.is_udp_blocked = is_udp_blocked});
    for (Site::Index other = 0; other < kNode; ++other) site.world.network().cut(kNode, other);
    sim::with_core(site.world, kNode, [](auto& core) { core.network.on_moved(); });
    site.world.run_for((Exposure::kRoundsMax + 1) * site.config.probe_timeout);
    for (Site::Index other = 0; other < kNode; ++other) site.world.network().mend(kNode, other);
    const auto lacks_udp = [&] { return site.state(kNode).reach.lacks_udp; };
    CHECK(site.world.run_until(lacks_udp, Exposure::kDoubtInterval / 2) == is_udp_blocked);
  }
}

TEST_CASE("a stream on a full link drops frames, and builds up no long delay") {
  Site site(2, 1, {.is_udp_blocked = true});
  site.settle(45s);
  REQUIRE(site.path(0, 1) == PathKind::stream);
  site.world.set_uplink(/*bits_per_second=*/40'000);
  for (int i = 0; i < 300; ++i) {  // twice the link's rate
    site.send(0, 1, path::Response{Sequence{}, std::nullopt, /*size=*/1000});
    site.world.run_for(100ms);
  }
  // A full queue would take over 25 s to drain.
  CHECK(site.chat(0, 1, /*count=*/300) > 0);  // for 15 s
}

TEST_CASE("a newcomer without UDP accuses no hidden member before it has found its own reach") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Site site(3, seed);
    for (int i = 0; i < 5; ++i) site.hide();
    site.settle();
    const auto blocked = site.add(std::nullopt, {.is_udp_blocked = true});
    site.world.run_for(15s);
    CHECK(site.state(blocked).reach.lacks_udp);
    CHECK(site.state(blocked).counters.accusations_signed == 0);
  }
}

TEST_CASE("members without UDP use streams as soon as all their relays have crashed") {
  for (const std::size_t relays : {1U, 2U}) {
    CAPTURE(relays);
    Site site(relays);
    for (int i = 0; i < 3; ++i) site.add(std::nullopt, {.is_udp_blocked = true});
    const Site::Index a = relays, b = relays + 1, c = relays + 2;
    const auto is_relayed_only = [&] {
      return site.path(a, b) == PathKind::relayed && site.path(b, c) == PathKind::relayed &&
             site.path(c, a) == PathKind::relayed;
    };
    REQUIRE(site.world.run_until([&] { return site.world.all_alive() && is_relayed_only(); }, 30s));
    if (relays > 1) site.settle();  // a sole relay would soon find that UDP is of no use
    for (Site::Index relay = 0; relay < relays; ++relay) site.world.crash(relay);
    site.world.run_for(60s);
    for (const auto& r : site.world.events()) {
      if (r.event.kind == Event::Kind::member_failed) CHECK(*site.world.find(r.event.id) < relays);
    }
    CHECK(site.chat(a, b, 2) == 2);
    CHECK(site.chat(c, a, 2) == 2);
  }
}

TEST_CASE("a newcomer that is cut off keeps probing the hidden members that it may not accuse") {
  Site site(3);
  for (int i = 0; i < 20; ++i) site.hide();
  site.settle();
  const auto newcomer = site.add(std::nullopt);
  site.world.run_for(4s);
  REQUIRE(site.state(newcomer).counters.probes < 6);
  site.world.set_reachable([newcomer](auto from, auto to) { return from != newcomer && to != newcomer; });
  for (Site::Index hidden = 3; hidden < newcomer; ++hidden) {
    sim::with_core(site.world, newcomer,
                   [&](auto& core) { REQUIRE(core.probes.begin(site.member(hidden, newcomer), ProbeKind::verify)); });
  }
  site.world.run_for(50s);  // nine minimum suspicion timeouts
  for (Site::Index hidden = 3; hidden < newcomer; ++hidden) {
    CHECK(site.member(hidden, newcomer).state != MemberState::alive);
  }
}
