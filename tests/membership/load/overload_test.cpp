// Too few cores: every timer runs late, and some processes do not run for many seconds.
#include "membership/load/overload.h"

#include "membership/paths/site.h"
#include "node/io/runtime/lag_watch.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "sim/world/process.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kClusterNodes = 30, kSilent = 7;

void start_together(sim::World& world) {
  for (std::size_t i = 0; i < kClusterNodes; ++i) {
    auto s = spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
    s.config = Config::lan();
    world.add(std::move(s));
  }
  world.start(0, true);
  world.run_for(100ms);
  for (std::size_t i = 1; i < kClusterNodes; ++i) world.start(i);
}

// All nodes except `but` run for 20 ms in every 230 ms, which does not divide the probe period.
void starve(sim::World& world, Duration time, std::size_t but) {
  for (const Instant end = world.now() + time; world.now() < end;) {
    for (const bool paused : {true, false}) {
      for (std::size_t i = 0; i < world.size(); ++i) {
        if (i != but && world.is_running(i)) world.set_pause(i, paused);
      }
      world.run_for(paused ? 210ms : 20ms);
    }
  }
}

const Overload& overload_of(const sim::World& world, std::size_t node) {
  return CoreAccess::impl(world.peek(node)).state.services.get<Overload>();
}

}  // namespace

TEST_CASE("overload: in a starved mass start, a process that is silent for 12 s is not suspected") {
  sim::World world(61);
  start_together(world);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.set_pause(kSilent, true);
  starve(world, 12s, kSilent);
  CHECK(world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("overload: a crash in a mass start is found although the nodes stay starved") {
  sim::World world(62);
  start_together(world);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.crash(kSilent);
  starve(world, 75s, kSilent);  // a probe and a verification of 28 periods each, a window and a last probe
  CHECK(world.all_see(MemberState::dead, kSilent));
}

TEST_CASE("overload: a starved mass start converges by syncs, and all members meet") {
  sim::World world(63);
  start_together(world);
  starve(world, 30s, kClusterNodes);
  CHECK(world.all_alive());
  for (std::size_t i = 0; i < kClusterNodes; ++i) {
    const auto& all = CoreAccess::impl(world.peek(i)).state.table.all();
    CHECK(std::ranges::all_of(all, [](const Member* m) { return m->met; }));
  }
}

TEST_CASE("overload: one pause is no lag, a second one is, and the lag ends") {
  sim::World world(64);
  start_formed(world, 4, Config::lan());
  for (const bool is_second : {false, true}) {
    world.run_for(3s);
    world.set_pause(0, true);
    world.run_for(2s);
    world.set_pause(0, false);
    world.run_for(1ms);
    CHECK(overload_of(world, 0).is_on() == is_second);
  }
  world.run_for(15s);
  CHECK(!overload_of(world, 0).is_on());
}

TEST_CASE("overload: short stalls are counted, shown after the lag has ended, and logged once a minute") {
  sim::World world(69);
  start_formed(world, 4, Config::lan());
  LagWatch watch;
  const auto logs = [&] { return watch.look(world.now(), overload_of(world, 0)).has_value(); };
  CHECK(!logs());
  starve(world, 5s, kClusterNodes);
  world.run_for(10s);
  const Stats stats = world.core(0).stats();
  CHECK(stats.counters.gaps == 0);
  CHECK(stats.counters.stalls > 1);
  CHECK(stats.lag == 0ms);
  CHECK(stats.recent_lag > 100ms);
  CHECK(logs());
  starve(world, 5s, kClusterNodes);
  CHECK(!logs());
  starve(world, 60s, kClusterNodes);
  CHECK(logs());
  world.run_for(65s);
  CHECK(!logs());
  CHECK(world.core(0).stats().recent_lag == 0ms);
}

TEST_CASE("overload: a sync after a mass loss does not repeat the accusations that the peer holds") {
  // Too few are left for a death quorum in the second case, so the accusations are compared one by one.
  for (const std::size_t survivors : {18U, 3U}) {
    sim::World world(71);
    start_formed(world, kClusterNodes, Config::lan());
    const auto bytes_of_sync = [&] {
      const Counters before = world.core(0).stats().counters;
      sim::with_core(world, 0, [&](auto& core) { core.sessions.begin(world.endpoint(1), SyncCause::records); });
      world.run_for(200ms);
      const Counters after = world.core(0).stats().counters;
      REQUIRE(after.syncs == before.syncs + 1);
      return after.sync_bytes_in + after.sync_bytes_out - before.sync_bytes_in - before.sync_bytes_out;
    };
    world.run_for(10s);
    const std::uint64_t usual = bytes_of_sync();
    for (std::size_t i = survivors; i < kClusterNodes; ++i) world.crash(i);
    world.run_for(180s);
    CHECK(bytes_of_sync() < usual + 2000);
  }
}

TEST_CASE("overload: one member that keeps restarting is no mass start") {
  sim::World world(67);
  start_formed(world, 10, Config::lan());
  for (std::size_t i = 0; i < 2 * Overload::kStartsMin; ++i) {
    world.restart(kSilent);
    starve(world, 2s, kSilent);
    world.run_for(8s);
  }
  CHECK(!overload_of(world, 0).is_crowded());
}

TEST_CASE("overload: a flood that stalls all members every few seconds cannot hide a crash") {
  sim::World world(65);
  start_formed(world, 10, Config::lan());
  world.crash(kSilent);
  for (int round = 0; round < 24; ++round) {
    for (const bool paused : {true, false}) {
      for (std::size_t i = 0; i < world.size(); ++i) {
        if (i != kSilent) world.set_pause(i, paused);
      }
      world.run_for(paused ? 2s : 3s);
    }
  }
  CHECK(world.all_see(MemberState::dead, kSilent));
  CHECK(world.count(Event::Kind::member_failed) == 9);
}

TEST_CASE("overload: late acks of three members give patience, until one is in time or the path stays long") {
  sim::World world(67);
  start_formed(world, 10, Config::lan());
  world.run_for(20s);
  const auto is_patient = [&] { return overload_of(world, 0).congestion_patience() > 0s; };
  world.set_latency(600ms, 600ms);
  REQUIRE(world.run_until(is_patient, 30s));
  CHECK(overload_of(world, 0).patience() == 0s);
  SUBCASE("the queue drains") {
    world.set_latency(1ms, 1ms);
    CHECK(world.run_until([&] { return !is_patient(); }, 4s + Overload::kCongestionSpan * 1s));
  }
  SUBCASE("the path is long") {
    world.run_for(5min);  // ten late acks of each member, and the longest hold
    CHECK_FALSE(world.run_until(is_patient, 30s));
  }
}

TEST_CASE("overload: acks that come after their probes have ended give patience too") {
  sim::World world(69);
  start_formed(world, 10, Config::lan());
  world.run_for(20s);
  world.set_latency(5s, 5s);
  CHECK(world.run_until([&] { return overload_of(world, 0).congestion_patience() > 0s; }, 30s));
}

TEST_CASE("overload: two slow members give nobody patience") {
  sim::World world(68);
  start_formed(world, 4, Config::lan());
  world.run_for(20s);
  sim::LinkProfile slow;
  slow.latency = sim::Latency{sim::Latency::Shape::uniform, 1200ms, 1200ms};
  for (const std::size_t member : {1U, 2U}) world.network().set_sender(member, slow);
  CHECK_FALSE(world.run_until([&] { return overload_of(world, 0).congestion_patience() > 0s; }, 60s));
}

TEST_CASE("overload: a relay that delays the acks of all its clients gives a prober no patience") {
  constexpr std::size_t kLiar = 0, kProber = 2, kSiteSize = 9;
  Site site(/*publics=*/2);
  while (site.world.size() < kSiteSize) site.hide(sim::NatKind::symmetric);
  site.settle(30s);
  site.world.set_path([](std::size_t from, std::size_t to, Bytes) {
    return sim::PathEffect{false, from == kLiar && to == kProber ? Duration{1200ms} : Duration{}};
  });
  for (int step = 0; step < 600; ++step) {
    // The prober would soon leave this relay, unless the liar draws it back with timely acks.
    for (std::size_t client = kProber + 1; client < kSiteSize; ++client)
      site.state(kProber).contacts.own(site.member(client, kProber)).proven = by_relay(site.world.id(kLiar));
    site.world.run_for(100ms);
  }
  CHECK_FALSE(overload_of(site.world, kProber).was_congested());
}

TEST_CASE("overload: late acks of half of the members give patience, although the others are prompt") {
  sim::World world(72);
  start_formed(world, 10, Config::lan());
  world.run_for(20s);
  sim::LinkProfile slow;
  slow.latency = sim::Latency{sim::Latency::Shape::uniform, 1200ms, 1200ms};
  for (std::size_t member = 5; member < 10; ++member) world.network().set_sender(member, slow);
  const auto is_patient = [&] { return overload_of(world, 0).congestion_patience() > 0s; };
  const auto patient_seconds_of_minute = [&] {
    int seconds = 0;
    for (int i = 0; i < 60; ++i) {
      world.run_for(1s);
      seconds += is_patient() ? 1 : 0;
    }
    return seconds;
  };
  CHECK(patient_seconds_of_minute() > 30);
  world.run_for(5min);
  CHECK(patient_seconds_of_minute() < 20);  // their paths count as long
}

TEST_CASE("overload: late acks in streams show a congestion too") {
  Site site(/*publics=*/5, /*seed=*/1, {.is_udp_blocked = true});
  site.settle(45s);
  for (Site::Index other = 1; other < 5; ++other) REQUIRE(site.path(0, other) == PathKind::stream);
  REQUIRE(overload_of(site.world, 0).congestion_patience() == 0s);
  sim::LinkProfile slow;
  slow.latency = sim::Latency{sim::Latency::Shape::uniform, 600ms, 600ms};
  site.world.network().set_sender(0, slow);
  CHECK(site.world.run_until([&] { return overload_of(site.world, 0).congestion_patience() > 0s; }, 20s));
}

TEST_CASE("overload: a congestion delays the report of a crash by at most two waits") {
  sim::World world(73);
  start_formed(world, 6, Config::lan());
  world.run_for(20s);
  world.set_latency(800ms, 800ms);
  REQUIRE(world.run_until([&] { return overload_of(world, 0).congestion_patience() == 12s; }, 30s));
  world.set_pause(5, true);
  const NodeParts& node = CoreAccess::impl(world.peek(0)).state;
  const Member& silent = *node.table.find(world.id(5));
  world.run_for(2s);  // the acks that are under way
  CHECK(world.run_until([&] { return silent.is_failed(); }, 40s));
}

TEST_CASE("overload: members that are always slow confirm no congestion") {
  sim::World world(70);
  start_formed(world, 10, Config::lan());
  sim::LinkProfile slow;
  slow.latency = sim::Latency{sim::Latency::Shape::uniform, 1200ms, 1200ms};
  for (std::size_t member = 4; member < 10; ++member) world.network().set_sender(member, slow);
  world.run_for(120s);
  CHECK(overload_of(world, 0).was_congested());
  CHECK_FALSE(overload_of(world, 0).congestion_confirmed_at().has_value());
}

TEST_CASE("overload: a congestion that returns after a short pause is noticed again") {
  sim::World world(71);
  start_formed(world, 10, Config::lan());
  world.run_for(20s);
  const auto is_congested = [&] { return overload_of(world, 0).congestion_patience() > 0s; };
  world.set_latency(1200ms, 1200ms);
  world.run_for(20s);
  REQUIRE(is_congested());
  world.set_latency(1ms, 1ms);
  REQUIRE(world.run_until([&] { return !is_congested(); }, 20s));
  const Instant paused_at = world.now();
  world.set_latency(1200ms, 1200ms);
  CHECK(world.run_until(is_congested, 20s));
  CHECK(overload_of(world, 0).congestion_confirmed_at() > paused_at);
}

TEST_CASE("overload: a revocation is gossiped at the usual pace") {
  sim::World world(66);
  start_formed(world, kClusterNodes, Config::lan());
  starve(world, 10s, kClusterNodes);
  REQUIRE(overload_of(world, 0).patience() >= 500ms);
  const Counters& counters = CoreAccess::impl(world.peek(0)).state.counters;
  const std::uint64_t& gossiped = counters.messages_out[static_cast<std::size_t>(MessageKind::want)];
  const std::uint64_t before = gossiped;
  REQUIRE_FALSE(sim::revoke(world, kSilent, 0));
  world.run_for(450ms);
  CHECK(gossiped - before > Config::lan().gossip_fanout + 1);
}

TEST_CASE("overload: pings that a member repeats during a stall do not make it a flooder") {
  sim::World world(68);
  start_formed(world, 20, Config::lan());
  for (const int pings : {0, 100}) {
    world.set_pause(0, true);
    world.run_for(2s);
    for (int i = 0; i < pings; ++i)
      sim::with_core(world, 1, [&](auto& core) { core.probes.ping(*core.state.table.find(world.id(0)), {}); });
    world.run_for(10ms);
    world.set_pause(0, false);
    world.run_for(10ms);
  }
  const NodeParts& node = CoreAccess::impl(world.peek(0)).state;
  CHECK(node.counters.dropped[static_cast<std::size_t>(DropReason::over_limit)] > 0);
  CHECK(!node.quotas.floods(world.now(), *node.table.find(world.id(1))));
}
