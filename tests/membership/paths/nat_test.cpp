// Members behind routers, in simulated clusters.
#include "services/keys/keymaster/commands.h"
#include "site.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;
using sim::NatKind;

TEST_CASE("members behind each kind of router are full members") {
  Site site(3);
  for (const NatKind kind :
       {NatKind::one_to_one, NatKind::address_filtered, NatKind::port_filtered, NatKind::symmetric}) {
    const auto router = site.router(kind);
    site.add(router);
    site.add(router);
  }
  site.settle();
  for (Site::Index i = 0; i < site.world.size(); ++i) {
    CHECK(site.state(i).reach.is_hidden == (i >= 3));
    CHECK(site.relays_of(i).size() == (i >= 3 ? 3 : 0));
  }
  CHECK(site.stays_calm(70s));
  CHECK(site.path(5, 10) == PathKind::relayed);
  CHECK(site.world.peek(0).stats().network.relays_for == 8);
  CHECK(site.spreads_event(10, 500));
  CHECK(site.syncs(10, 8));
  CHECK(site.syncs(0, 9));
  site.world.crash(9);
  CHECK(site.world.run_until([&] { return site.world.all_see(MemberState::dead, 9); }, 20s));
}

TEST_CASE("a cluster without NAT names no relays, and sends no path messages after its first check") {
  Site site(5);
  site.settle();
  const auto others = [&] {
    std::uint64_t out = site.total(&Counters::datagrams_out);
    for (Site::Index i = 0; i < 5; ++i) {
      CHECK(site.state(i).reach == Reach{});
      for (const std::uint64_t count : site.state(i).counters.messages_out) out -= count;
    }
    return out;
  };
  const std::uint64_t before = others();
  site.world.run_for(6min);
  CHECK(others() == before);
}

TEST_CASE("a node that refuses to relay is not chosen, and a full one takes no more") {
  Site site(1);
  site.config.relay_bandwidth = 0;
  const auto refuser = site.add(std::nullopt);
  site.config = {};
  site.config.relay_members = 1;
  const auto small = site.add(std::nullopt);
  site.hide();
  site.hide();
  site.settle();
  CHECK(site.world.peek(0).stats().network.relays_for == 2);
  CHECK(site.world.peek(refuser).stats().network.relays_for == 0);
  CHECK(site.world.peek(small).stats().network.relays_for == 1);
}

TEST_CASE("a crashed relay is replaced") {
  Site site(6);
  const auto hidden = site.hide();
  site.settle();
  const auto lost = site.relays_of(hidden).back();
  site.world.crash(lost);
  site.world.run_for(25s);
  const auto relays = site.relays_of(hidden);
  CHECK(relays.size() == 3);
  CHECK(std::ranges::count(relays, lost) == 0);
  CHECK(site.state(hidden).counters.refutations == 0);
  CHECK(site.world.count(Event::Kind::member_updated) == 0);
}

TEST_CASE("steady traffic takes a direct path, and falls back without loss when it ends") {
  Site site(3);
  const auto shared = site.router();
  const auto a = site.add(shared), neighbor = site.add(shared), b = site.hide(), closed = site.hide(NatKind::symmetric);
  site.settle();
  for (const auto& [to, kind] :
       {std::pair(b, PathKind::punched), {neighbor, PathKind::direct}, {closed, PathKind::relayed}}) {
    CHECK(site.chat(a, to, 200) == 200);
    CHECK(site.path(a, to) == kind);
    site.world.run_for(40s);
    CHECK(site.path(a, to) == PathKind::relayed);
    CHECK(site.chat(a, to, 5) == 5);
  }
}

TEST_CASE("a member is reached within five seconds of a new address") {
  Site site(4);
  const auto router = site.router();
  const auto mover = site.add(router), peer = site.hide();
  site.settle();
  const auto is_reached = [&] {
    site.world.run_for(4500ms);
    return site.chat(peer, mover, 2) == 2 && site.chat(1, mover, 2) == 2;
  };
  site.world.renumber(router);
  CHECK(is_reached());
  site.world.roam(mover, site.router(NatKind::symmetric));
  CHECK(is_reached());
  site.world.roam(mover, std::nullopt, 77);
  CHECK(is_reached());
  CHECK(site.state(mover).reach == Reach{});
  site.world.roam(mover, router);
  CHECK(is_reached());
  CHECK(site.world.count(Event::Kind::member_dead) + site.world.count(Event::Kind::member_failed) == 0);
}

TEST_CASE("a firewall without translation is found") {
  Site site(24);
  const auto walled = site.add(site.world.add_router({NatKind::firewall, 5s, 900}));
  site.world.run_for(4min);
  CHECK(site.state(walled).reach.is_hidden);
  CHECK(site.world.count(Event::Kind::member_dead) == 0);
}

TEST_CASE("hidden members and their only relay may restart") {
  Site site(1);
  const auto a = site.hide(), b = site.hide();
  site.settle();
  for (const Site::Index node : {Site::Index{0}, a}) {
    site.world.restart(node);
    site.settle(30s);
    CHECK(site.state(node).joined);
    CHECK(site.chat(a, b, 3) == 3);
    CHECK(site.chat(b, a, 3) == 3);
  }
}

TEST_CASE("hidden members that have lost all relays find one that returns within a few periods") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    Site site(2, seed);
    for (int i = 0; i < 4; ++i) site.hide();
    site.settle();
    for (const Site::Index relay : {0U, 1U}) site.world.crash(relay);
    site.world.run_for(120s);
    site.world.start(1);  // it is nobody's seed
    const auto has_relay = [&](Site::Index node) { return site.relays_of(node) == std::vector<Site::Index>{1}; };
    const auto is_heard = [&](Site::Index node) {
      const Member* const member = site.state(1).table.find(site.world.id(node));
      return member != nullptr && site.state(1).contacts[*member].last_heard != Instant{};
    };
    const std::array<Site::Index, 4> hidden{2, 3, 4, 5};
    CHECK(site.world.run_until([&] { return std::ranges::all_of(hidden, is_heard); }, 10s));
    CHECK(site.world.run_until([&] { return std::ranges::all_of(hidden, has_relay); }, 10s));
  }
}

TEST_CASE("a hidden member pings a relay that has long been lost only once in ten periods") {
  Site site(1);
  const auto hidden = site.hide();
  site.settle();
  site.world.crash(0);
  site.world.run_for(2 * site.config.rank_after);
  const std::uint64_t before = site.state(hidden).counters.datagrams_out;
  site.world.run_for(100 * site.config.probe_interval);
  CHECK(site.state(hidden).counters.datagrams_out - before < 30);
}

TEST_CASE("a member that becomes public replaces the last relay") {
  Site site(1);
  const auto a = site.hide(), b = site.hide();
  site.settle();
  site.world.crash(0);
  site.world.run_for(40s);
  site.world.roam(a, std::nullopt, 77);
  site.world.join(b, {site.world.endpoint(a)});
  site.world.run_for(45s);
  CHECK(site.relays_of(b) == std::vector{a});
}

TEST_CASE("a member that becomes public stops hiding, although its only witness is silent") {
  Site site(1);
  const auto a = site.hide(), b = site.hide();
  site.settle();
  site.world.set_reachable([&](Site::Index from, Site::Index to) { return from + to != a || (from != 0 && to != 0); });
  site.world.roam(a, std::nullopt, 77);
  site.world.join(b, {site.world.endpoint(a)});
  CHECK(site.world.run_until([&] { return !site.state(a).reach.is_hidden; }, 10s));
  CHECK(site.member(0, a).is_live());
}

TEST_CASE("two hidden members meet again after one has forgotten the other") {
  Site site(1);
  const auto a = site.hide(), b = site.hide();
  site.settle();
  sim::with_core(site.world, a, [&](auto& core) { core.forget(site.member(b, a)); });
  // An accusation would also make `b` sign a newer claim.
  const std::uint64_t accusations = site.state(0).counters.accusations_signed;
  CHECK(site.world.run_until([&] { return site.state(a).floors.size() == 0 && site.world.all_alive(); }, 90s));
  CHECK(site.state(0).counters.accusations_signed == accusations);
}

TEST_CASE("a peer that keeps omitting a live member causes two pings, and one new claim") {
  Site site(3);
  site.settle();
  const auto pings = [&] { return site.state(0).counters.messages_out[static_cast<std::size_t>(MessageKind::ping)]; };
  const std::uint64_t before = pings();
  for (int second = 0; second < 40; ++second) {
    sim::with_core(site.world, 0, [&](auto& core) { CHECK_FALSE(core.reaper.agrees(site.member(1, 0))); });
    site.world.run_for(1s);
  }
  CHECK(pings() - before <= 40 + 2 + 1);  // the cycle has one in each period
  CHECK(site.state(1).counters.refutations == 1);
}

TEST_CASE("an outage does not make a filtered node claim to be open while it has other witnesses to try") {
  Site site(24);
  const auto router = site.world.add_router({NatKind::firewall, 5s, 900});
  const auto walled = site.add(router), neighbor = site.add(router);
  REQUIRE(site.world.run_until([&] { return site.state(neighbor).joined; }, 1s));
  REQUIRE(site.syncs(neighbor, walled));
  REQUIRE(site.world.run_until([&] { return site.state(walled).reach.is_hidden; }, 4min));
  site.world.run_for(40s);
  site.world.set_reachable([walled](Site::Index from, Site::Index to) { return from != walled && to != walled; });
  sim::with_core(site.world, walled, [](auto& core) { core.state.effects.post(SelfAccused{}); });
  CHECK_FALSE(site.world.run_until([&] { return !site.state(walled).reach.is_hidden; }, 1min));
}

// Until the newcomer has claimed that it is hidden, a neighbor that lacks relays may ask it to be one.
TEST_CASE("a node that finds itself hidden keeps no clients, and reaches its neighbor through a relay") {
  for (unsigned step = 0; step < 20; ++step) {
    CAPTURE(step);
    Site site(1, 1 + step);
    const auto router = site.router();
    const auto first = site.add(router);
    site.world.run_for(step * 50ms);
    const auto second = site.add(router);
    site.settle(15s);
    CHECK(site.world.peek(first).stats().network.relays_for == 0);
    CHECK(site.world.peek(second).stats().network.relays_for == 0);
    CHECK(site.path(second, first) == PathKind::relayed);
  }
}

// Nobody can send to it first, so no frame shows it which epoch the others use.
TEST_CASE("a hidden member returns after its only epoch has been wiped everywhere else") {
  Site site(3);
  const auto away = site.hide();
  site.settle(70s);
  site.world.set_reachable([away](Site::Index from, Site::Index to) { return from != away && to != away; });
  site.world.act(0, [&](NodeCore& core) { return core.call(site.world.now(), Rotate{}).value(); });
  site.world.run_for(30s);
  site.world.act(0, [&](NodeCore& core) { return core.call(site.world.now(), Retire{Epoch{1}}).value(); });
  REQUIRE(site.world.run_until([&] { return site.total(&Counters::epochs_wiped) == 3; }, 10min));
  site.world.set_reachable([](Site::Index, Site::Index) { return true; });
  CHECK(site.world.run_until([&] { return site.state(away).ring.retired_floor() == Epoch{1}; }, 90s));
  site.settle(20s);
  CHECK(site.stays_calm(60s));
}

TEST_CASE("a node that has lost a member's relay and its body still probes the address of the former body") {
  Site site(3);
  const auto hidden = site.hide();
  site.settle();
  site.world.crash(1);
  REQUIRE(site.world.run_until([&] { return site.world.all_see(MemberState::dead, 1); }, 30s));
  sim::with_core(site.world, 2, [](auto& core) {
    core.self.set_metadata(as_bytes("another body"));
    core.self.advance();
  });
  const auto claim = site.state(2).self->core->record;
  sim::with_core(site.world, hidden, [&](auto& core) {
    Member& member = site.member(2, hidden);
    core.state.contacts.own(member).proven = by_relay(site.world.id(1));
    REQUIRE(core.intake.take({RumorKind::core, claim, {}}) == IntakeResult::accepted);
    REQUIRE_FALSE(member.body);
    CHECK(path_to(core.state, member) == site.world.endpoint(2));
    CHECK(core.probes.begin(member, ProbeKind::check));
  });
}

// A node that is far behind holds only keys that the others have wiped or will soon wipe, and cannot know that.
TEST_CASE("after a missed probe under a guessed key, the second ping uses the newest key") {
  Site site(2);
  site.settle(70s);
  site.world.act(0, [&](NodeCore& core) { return core.call(site.world.now(), Rotate{}).value(); });
  site.settle();
  const auto epoch_of_retry = [&](unsigned misses) {
    sim::with_core(site.world, 0, [&](auto& core) {
      Member& member = site.member(1, 0);
      core.state.contacts.on_restart(member);
      core.state.contacts.own_silence(member).misses = misses;
      Sender::Options options = Sender::bare();
      options.is_retry = true;
      REQUIRE(core.probes.ping(member, options));
    });
    const Instant before = site.state(1).contacts[site.member(0, 1)].last_heard;
    const auto contact = [&] { return site.state(1).contacts[site.member(0, 1)]; };
    REQUIRE(site.world.run_until([&] { return contact().last_heard > before; }, 1s));
    return contact().last_frame.epoch;
  };
  CHECK(epoch_of_retry(0) == Epoch{1});
  site.settle();
  CHECK(epoch_of_retry(1) == Epoch{2});
}
