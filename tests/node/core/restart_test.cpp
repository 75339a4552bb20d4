// Coming back: with a disk, without one, all at once, and the cases where somebody else is us.
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("a restarted member is alive everywhere within 3 s, with a higher generation") {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    form_cluster(world, 5);
    const Generation before = world.core(2).stats().generation;
    world.crash(2);
    REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 2); }, 20s));
    world.start(2);
    CHECK(world.run_until([&] { return world.all_alive(); }, 3s));
    CHECK(world.core(2).stats().generation > before);
  }
}

TEST_CASE("a restart faster than its detection confuses nobody") {
  sim::World world(4);
  form_cluster(world, 5);
  world.crash(1);
  world.run_for(300ms);
  world.start(1);
  CHECK(world.run_until([&] { return world.all_alive() && world.core(1).stats().joined; }, 3s));
  world.run_for(30s);
  CHECK(world.count(Event::Kind::member_dead) == 0);
  CHECK(world.all_alive());
}

TEST_CASE("the bootstrap node restarts into its own cluster without a seed") {
  sim::World world(6);
  form_cluster(world, 4);
  world.run_for(15s);  // a snapshot is on disk
  world.crash(0);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 0); }, 20s));
  world.start(0, true);  // the same command line as before: --bootstrap is a no-op now
  CHECK(world.run_until([&] { return world.all_alive(); }, 5s));
  CHECK(world.core(0).stats().epoch == Epoch{1});
}

TEST_CASE("the whole cluster restarts at once and finds itself from its snapshots") {
  sim::World world(8);
  form_cluster(world, 6);
  world.run_for(15s);
  for (std::size_t i = 0; i < 6; ++i) world.crash(i);
  world.run_for(60s);
  for (std::size_t i = 0; i < 6; ++i) world.start(i);
  CHECK(world.run_until([&] { return world.all_alive(); }, 10s));
  world.run_for(20s);
  CHECK(world.all_alive());
}

// Accusations are not in a snapshot: who has forgotten them meets the claim of the dead again, and nothing else of it.
TEST_CASE("a restarted member says of whom it has not heard that it is unconfirmed, not alive") {
  sim::World world(9);
  form_cluster(world, 5);
  world.run_for(15s);
  world.crash(4);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 4); }, 20s));
  for (std::size_t i = 0; i < 4; ++i) world.crash(i);
  for (std::size_t i = 0; i < 4; ++i) world.start(i);
  std::size_t unconfirmed = 0;
  const auto settled = [&] {
    std::size_t met = 0;
    world.core(0).for_each_member([&](const MemberView& m) {
      const bool is_alive = m.state == MemberState::alive;
      CHECK_FALSE((m.id == world.id(4) && m.met));
      unconfirmed += m.id == world.id(4) && is_alive ? 1 : 0;
      met += is_alive && m.met ? 1 : 0;
    });
    return met == 4 && world.core(0).stats().unconfirmed == 0;
  };
  CHECK(world.run_until(settled, 10s));
  CHECK(unconfirmed > 0);
}

TEST_CASE("a member that lost its disk, and whose clock was once ahead, takes a generation above its own past") {
  sim::World world(13);
  form_cluster(world, 4);
  const Generation before = world.core(3).stats().generation;
  world.crash(3);
  world.wipe_disk(3);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 3); }, 20s));
  world.set_wall_offset(3, -std::chrono::hours{1});  // boots with a lower wall clock than last time
  world.start(3);
  CHECK(world.run_until([&] { return world.all_alive(); }, 5s));
  CHECK(world.core(3).stats().generation > before);
  CHECK(world.count(Event::Kind::clone_alarm) == 0);
}

TEST_CASE("two processes with one identity: the one that meets the other falls silent") {
  sim::World world(14);
  form_cluster(world, 4);
  const auto twin = world.add_clone_of(2);
  world.start(twin);
  CHECK(world.run_until([&] { return world.count(Event::Kind::clone_alarm) >= 1; }, 300s));
  for (const auto& r : world.events()) {
    if (r.event.kind == Event::Kind::clone_alarm) CHECK((r.node == 2 || r.node == twin));
  }
}

TEST_CASE("floors: an older claim of a member is never believed again, whatever was restarted") {
  sim::World world(15);
  world.set_capture(true);
  form_cluster(world, 3);
  world.run_for(15s);
  const auto old_traffic = world.captured();
  world.crash(2);
  world.run_for(2s);
  world.start(2);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
  const auto generation = world.core(2).stats().generation;
  world.crash(0);
  world.run_for(1s);
  world.start(0);
  REQUIRE(world.run_until([&] { return world.core(0).stats().joined && world.all_alive(); }, 10s));
  for (const auto& c : old_traffic) {
    if (c.to == world.endpoint(0)) world.inject(0, c.from, c.datagram);
  }
  world.run_for(1s);
  world.core(0).for_each_member([&](const MemberView& m) {
    if (m.id == world.id(2)) CHECK(m.at.generation == generation);
  });
}

TEST_CASE("a crash and restart that nobody noticed is an event at each member, with the address that still holds") {
  sim::World world(14);
  form_cluster(world, 5);
  const std::size_t before = world.events().size();
  world.crash(1);
  world.run_for(300ms);
  world.start(1);
  REQUIRE(world.run_until([&] { return world.all_alive() && world.core(1).stats().joined; }, 3s));
  world.run_for(10s);
  std::vector<std::size_t> told(5);
  for (std::size_t i = before; i < world.events().size(); ++i) {
    const auto& [at, node, event, delivery] = world.events()[i];
    if (event.kind != Event::Kind::member_updated || event.id != world.id(1)) continue;
    CHECK(event.endpoint == world.endpoint(1));
    if (event.reason == kRestarted) ++told[node];
    if (event.reason == kRestarted) CHECK(event.generation == world.core(1).stats().generation);
  }
  CHECK(told == std::vector<std::size_t>{1, 0, 1, 1, 1});
}

TEST_CASE(
    "resume: a process that may have been copied goes on under a new generation and session key, and stays a member") {
  sim::World world(3);
  form_cluster(world, 4);
  const auto core_of = [&](std::size_t reader) {
    return CoreAccess::impl(world.core(reader)).state.table.find(world.id(2))->core->whole();
  };
  const Core before = core_of(2);
  world.clear_events();
  bool is_first = false;
  world.act(2, [&](NodeCore& core) {
    const auto outputs = core.resume(world.now(), CoreAccess::impl(core).state.wall_now(), ByteArray<32>{});
    is_first = !outputs.empty() && std::holds_alternative<Persist>(outputs.front()) &&
               std::get<Persist>(outputs.front()).what == Persist::What::generation;
    CHECK(std::none_of(outputs.begin(), outputs.end(),
                       [](const Output& o) { return std::holds_alternative<Transmit>(o); }));
    return outputs;
  });
  CHECK(is_first);
  const Core after = core_of(2);
  CHECK(after.at.generation > before.at.generation);
  CHECK(after.session_key != before.session_key);
  CHECK(world.run_until([&] { return core_of(0).at == after.at && core_of(3).at == after.at; }, 3s));
  world.run_for(10s);
  CHECK(world.all_alive());
  CHECK(world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("a member that remembers three who live, and forty who have left, finds the cluster again without a seed") {
  constexpr std::size_t kLive = 4, kAll = 44;
  sim::World world(21);
  form_cluster(world, kAll);
  for (std::size_t i = kLive; i < kAll; ++i) world.leave(i);
  world.run_for(20s);  // a list is on disk
  for (std::size_t i = 1; i < kLive; ++i) world.set_seeds(i, {});
  for (int round = 0; round < 5; ++round) {
    CAPTURE(round);
    world.restart(1);
    CHECK(world.run_until([&] { return world.peek(1).stats().joined; }, 5s));
    world.run_for(15s);
  }
  for (std::size_t i = 0; i < kLive; ++i) world.crash(i);  // a power cut
  for (std::size_t i = 0; i < kLive; ++i) world.start(i);
  const auto all_joined = [&] {
    for (std::size_t i = 0; i < kLive; ++i) {
      if (!world.peek(i).stats().joined) return false;
    }
    return true;
  };
  CHECK(world.run_until(all_joined, 10s));
}

TEST_CASE("two of twenty-four that run again find each other, although each dials only eight at a time") {
  constexpr std::size_t kAll = 24;
  for (std::uint64_t seed = 22; seed < 27; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    form_cluster(world, kAll);
    world.run_for(20s);
    for (std::size_t i = 0; i < kAll; ++i) world.crash(i);
    for (std::size_t i = 0; i < kAll; ++i) world.set_seeds(i, {});
    world.start(5);
    world.start(6);
    // Sooner than either would go on alone.
    CHECK(world.run_until([&] { return world.peek(5).stats().joined && world.peek(6).stats().joined; }, 100s));
    CHECK(world.state_of(5, 6) == MemberState::alive);
  }
}

TEST_CASE(
    "the last member of a cluster whose other member has just crashed goes on alone, and finds it when it is back") {
  sim::World world(24);
  form_cluster(world, 2);
  world.run_for(20s);
  world.crash(1);
  world.run_for(10s);
  world.restart(0);
  world.run_for(30s);
  CHECK_FALSE(world.peek(0).stats().joined);  // the other may be back any moment
  CHECK(world.run_until([&] { return world.peek(0).stats().joined; }, 2min));
  world.set_seeds(1, {});
  world.start(1);
  CHECK(world.run_until([&] { return world.all_alive(); }, 1min));
}

TEST_CASE("the last member of a cluster that the others have left goes on alone after a restart") {
  sim::World world(23);
  form_cluster(world, 2);
  world.leave(1);
  world.run_for(20s);
  world.restart(0);
  world.run_for(1s);
  CHECK(world.peek(0).stats().joined);
}
