// An application's events in a cluster: once everywhere, also for who was away or joins late.
#include "services/events/events.h"
#include "services/events/budgets.h"
#include "support/counter.h"
#include "support/labs/support.h"

#include <algorithm>

using namespace quorumor;
using namespace quorumor::test;

namespace {

std::size_t told(const sim::World& world, std::size_t node, std::string_view topic) {
  return static_cast<std::size_t>(std::count_if(world.events().begin(), world.events().end(), [&](const auto& r) {
    return r.node == node && r.event.kind == Event::Kind::user_event && r.delivery.topic == topic;
  }));
}

// How many of the nodes were told exactly once.
std::size_t told_once(const sim::World& world, std::size_t nodes, std::string_view topic) {
  std::size_t out = 0;
  for (std::size_t i = 0; i < nodes; ++i) out += told(world, i, topic) == 1 ? 1 : 0;
  return out;
}

}  // namespace

TEST_CASE("an event reaches all of 20, also under a loss of one in five, and none twice") {
  for (const std::uint32_t loss : {0U, 200'000U}) {
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      CAPTURE(loss);
      CAPTURE(seed);
      sim::World world(seed);
      form_cluster(world, 20);
      world.set_loss(loss);
      const std::string payload(limits::kEventPayload, 'x');
      REQUIRE(!world.broadcast(7, "deploy", payload));
      world.run_for(20s);
      for (std::size_t i = 0; i < 20; ++i) CHECK(told(world, i, "deploy") <= 1);
      CHECK(told_once(world, 20, "deploy") == 20);
      for (const auto& r : world.events()) {
        if (r.event.kind != Event::Kind::user_event) continue;
        CHECK(r.event.id == world.id(7));
        CHECK(r.event.name == "n7");
        CHECK(r.event.generation == world.core(7).stats().generation);
        CHECK(r.delivery.sequence == Sequence{1});
        CHECK(as_text(r.delivery.payload) == payload);
        CHECK(r.delivery.ttl == 60s);
      }
    }
  }
}

TEST_CASE("fifty nodes are told all of 200 events, also under a loss of one in five") {
  for (const std::uint32_t loss : {0U, 200'000U}) {
    CAPTURE(loss);
    sim::World world(3);
    for (std::size_t i = 0; i < 50; ++i) {
      sim::NodeSpec node =
          spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
      node.config = Config::local();
      world.add(node);
    }
    world.start(0, true);
    world.run_for(100ms);
    for (std::size_t i = 1; i < 50; ++i) world.start(i);
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
    world.set_loss(loss);
    for (std::size_t i = 0; i < 200; ++i) {
      world.run_for(100ms);
      REQUIRE(!world.broadcast(i * 7 % 50, "e" + std::to_string(i), "payload"));
    }
    world.run_for(40s);
    for (std::size_t i = 0; i < 200; ++i) CHECK(told_once(world, 50, "e" + std::to_string(i)) == 50);
  }
}

TEST_CASE("who was cut off while the only event was told hears of it from its origin's next frame") {
  sim::World world(28);
  form_cluster(world, 8);
  bool cut = true;
  world.set_reachable([&](auto from, auto to) { return !cut || (from != 5 && to != 5); });
  REQUIRE(!world.broadcast(2, "only", ""));
  REQUIRE(world.run_until([&] { return told_once(world, 8, "only") == 7; }, 4s));
  world.run_for(2s);  // nobody gossips it any more
  const auto syncs = world.core(5).stats().counters.syncs;
  cut = false;
  CHECK(world.run_until([&] { return told_once(world, 8, "only") == 8; }, 30s));
  CHECK(world.core(5).stats().counters.syncs == syncs);
  CHECK(counter_named(world.core(5).stats().counters, "events_recovered") == 1);
  for (std::size_t i = 0; i < 8; ++i)
    CHECK(counter_named(world.core(i).stats().counters, "events_wanted") <= (i == 5 ? 4 : 0));
  world.run_for(30s);
  CHECK(told_once(world, 8, "only") == 8);
}

TEST_CASE("a member that restarts is not told again what it was told") {
  sim::World world(21);
  form_cluster(world, 4);
  world.run_for(30s);  // the snapshots of the joins are written: the next is the event's own doing
  REQUIRE(!world.broadcast(1, "once", "", 3600s));
  REQUIRE(world.run_until([&] { return told_once(world, 4, "once") == 4; }, 5s));
  world.run_for(12s);  // a snapshot is on disk
  world.crash(2);
  world.run_for(1s);
  world.start(2);
  REQUIRE(world.run_until([&] { return world.core(2).stats().joined && world.all_alive(); }, 10s));
  world.run_for(40s);
  CHECK(told(world, 2, "once") == 1);
  // What it missed it is told by its sync.
  world.crash(2);
  world.run_for(1s);
  REQUIRE(!world.broadcast(1, "meanwhile", "", 3600s));
  world.run_for(30s);  // nobody gossips it any more
  world.start(2);
  REQUIRE(world.run_until([&] { return told(world, 2, "meanwhile") == 1; }, 10s));
  world.run_for(40s);
  CHECK(told(world, 2, "meanwhile") == 1);
  CHECK(told(world, 2, "once") == 1);
}

TEST_CASE("who joins late is told what is live, once, and nothing that is over") {
  sim::World world(22);
  form_cluster(world, 5);
  REQUIRE(!world.broadcast(3, "over", "", 5s));
  world.run_for(30s);
  REQUIRE(!world.broadcast(3, "live", "", 600s));
  world.run_for(30s);  // nobody gossips it any more
  const auto late = world.add(spec("late", {0}));
  world.start(late);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
  CHECK(world.run_until([&] { return told(world, late, "live") == 1; }, 5s));
  world.run_for(60s);
  CHECK(told(world, late, "live") == 1);
  CHECK(told(world, late, "over") == 0);
  CHECK(told_once(world, 5, "over") == 5);
}

TEST_CASE("after 256 events the origin's core names the next one, and a newcomer still gets those before it") {
  sim::World world(23);
  form_cluster(world, 3);
  const auto incarnation = world.core(1).stats().incarnation;
  for (std::uint64_t i = 1; i <= Events::kReissueAfter; ++i) {
    world.run_for(120ms);
    REQUIRE(!world.broadcast(1, i == Events::kReissueAfter ? "last" : "some", "", 600s));
    const std::uint64_t moved = i == Events::kReissueAfter ? 1 : 0;  // never with each
    REQUIRE(world.core(1).stats().incarnation.value == incarnation.value + moved);
  }
  world.run_for(30s);
  CHECK(told(world, 0, "some") == Events::kReissueAfter - 1);
  CHECK(told_once(world, 3, "last") == 3);
  const auto late = world.add(spec("late", {0}));
  world.start(late);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
  world.run_for(10s);
  CHECK(told(world, late, "last") == 1);
  CHECK(told(world, late, "some") == Events::kReissueAfter - 1);
  REQUIRE(!world.broadcast(1, "new", "", 600s));
  world.run_for(5s);
  CHECK(told_once(world, 4, "new") == 4);
}

TEST_CASE("an origin that restarts begins anew and is heard") {
  sim::World world(24);
  form_cluster(world, 4);
  for (int i = 0; i < 5; ++i) REQUIRE(!world.broadcast(3, "first-life", ""));
  world.run_for(12s);
  world.crash(3);
  world.run_for(1s);
  world.start(3);
  REQUIRE(world.run_until([&] { return world.core(3).stats().joined && world.all_alive(); }, 10s));
  REQUIRE(!world.broadcast(3, "second-life", ""));
  world.run_for(5s);
  CHECK(told_once(world, 4, "second-life") == 4);
  for (std::size_t i = 0; i < 3; ++i) CHECK(told(world, i, "first-life") == 5);
}

TEST_CASE("what cannot be sent is an error that says why, and nothing happens") {
  sim::World world(25);
  form_cluster(world, 2);
  const auto before = world.events().size();
  CHECK(world.broadcast(0, "a b", "x") == BroadcastError::bad_name);
  CHECK(world.broadcast(0, "", "x") == BroadcastError::bad_name);
  CHECK(world.broadcast(0, "big", std::string(limits::kLargePayload + 1, 'x')) == BroadcastError::too_large);
  CHECK(world.broadcast(0, "long", "x", 3601s) == BroadcastError::bad_ttl);
  CHECK(world.broadcast(0, "short", "x", 0s) == BroadcastError::bad_ttl);
  const auto alone = world.add(spec("alone", {0}));
  world.set_reachable([&](auto from, auto to) { return from != alone && to != alone; });
  world.start(alone);
  CHECK(world.broadcast(alone, "x", "x") == BroadcastError::no_ring);
  for (unsigned i = 0; i < budgets::own_events({}).burst(); ++i) REQUIRE(!world.broadcast(1, "fast", ""));
  CHECK(world.broadcast(1, "fast", "") == BroadcastError::too_fast);
  world.run_for(130ms);
  CHECK(!world.broadcast(1, "fast", ""));
  CHECK(world.broadcast(1, "fast", "") == BroadcastError::too_fast);
  world.run_for(10s);
  CHECK(told(world, 0, "fast") == budgets::own_events({}).burst() + 1);
  world.leave(0);
  CHECK(world.broadcast(0, "x", "x") == BroadcastError::ending);
  CHECK(world.events().size() > before);
  for (const auto& r : world.events()) {
    if (r.event.kind == Event::Kind::user_event) CHECK(r.delivery.topic == "fast");
  }
}

TEST_CASE("a sync brings more live events than one message holds") {
  sim::World world(26);
  form_cluster(world, 3);
  const std::string payload(limits::kEventPayload, 'x');
  for (int i = 0; i < 90; ++i) {
    world.run_for(120ms);
    REQUIRE(!world.broadcast(1, "big", payload, 3600s));
  }
  REQUIRE(90 * payload.size() > limits::kStreamMessage / 2);
  world.run_for(60s);  // nobody gossips them any more
  const auto late = world.add(spec("late", {0}));
  world.start(late);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
  world.run_for(10s);
  CHECK(told(world, late, "big") == 90);
  CHECK(told(world, 0, "big") == 90);
}

TEST_CASE("an event from a clock that is ahead is dropped, and each member says once whose clocks differ") {
  sim::World world(77);
  form_cluster(world, 5);
  std::size_t warnings = 0;
  world.set_listener([&](const sim::Recorded& r) {
    if (r.node != 2 && r.event.kind == Event::Kind::clock_warning) ++warnings;
  });
  world.set_wall_offset_now(2, 240h);
  for (int i = 0; i < 3; ++i) {
    REQUIRE(!world.broadcast(2, "deploy", ""));
    world.run_for(2s);
  }
  CHECK(warnings == 4);
  CHECK(counter_named(world.core(0).stats().counters, "events_delivered") == 0);
}
