// Seeds that have lost their disks, and whoever else has: of two that authenticate, the one that holds a ring gives it,
// whichever of them dialled.
#include "base/duration_text.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// n nodes, of which the first three are everybody's seeds.
void form_with_seeds(sim::World& world, std::size_t n) {
  for (std::size_t i = 0; i < n; ++i) {
    sim::NodeSpec s = spec("n" + std::to_string(i));
    for (std::size_t seed = 0; seed < 3; ++seed) {
      if (seed != i) s.seeds.push_back(seed);
    }
    world.add(std::move(s));
  }
  world.start(0, true);
  world.run_for(100ms);
  for (std::size_t i = 1; i < n; ++i) world.start(i);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.run_for(12s);  // a snapshot is on disk
}

void wipe_all(sim::World& world, std::size_t first, std::size_t end) {
  for (std::size_t i = first; i < end; ++i) world.crash(i);
  for (std::size_t i = first; i < end; ++i) world.wipe_disk(i);
}

void start_all(sim::World& world, std::size_t first, std::size_t end) {
  for (std::size_t i = first; i < end; ++i) world.start(i);
}

bool all_joined(sim::World& world) {
  for (std::size_t i = 0; i < world.size(); ++i) {
    if (!world.peek(i).stats().joined) return false;
  }
  return true;
}

bool holds_alive(const NodeCore& core, const NodeId& id) {
  bool out = false;
  core.for_each_member([&](const MemberView& m) { out = out || (m.id == id && m.state == MemberState::alive); });
  return out;
}

}  // namespace

TEST_CASE("seeds that are wiped and name only each other are found by the probes of those that hold the ring") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    form_with_seeds(world, 8);
    wipe_all(world, 0, 3);
    start_all(world, 0, 3);
    CHECK(world.run_until([&] { return world.all_alive() && all_joined(world); }, 10s));
    world.run_for(30s);
    CHECK(world.count(Event::Kind::member_dead) == 0);
    CHECK(world.all_alive());
  }
}

TEST_CASE("the same once they have long been dead everywhere") {
  sim::World world(4);
  form_with_seeds(world, 8);
  wipe_all(world, 0, 3);
  world.run_for(40s);
  REQUIRE(world.all_see(MemberState::dead, 0));
  start_all(world, 0, 3);
  CHECK(world.run_until([&] { return world.all_alive() && all_joined(world); },
                        world.spec(0).config.rejoin_interval * 2));
}

TEST_CASE("half of the cluster is wiped, its seeds among them; or all but one member") {
  for (const std::size_t wiped : {4U, 7U}) {
    CAPTURE(wiped);
    sim::World world(5);
    form_with_seeds(world, 8);
    wipe_all(world, 0, wiped);
    start_all(world, 0, wiped);
    CHECK(world.run_until([&] { return world.all_alive() && all_joined(world); },
                          world.spec(0).config.rejoin_interval * 2));
    CHECK(world.peek(7).stats().epoch == Epoch{1});
  }
}

TEST_CASE("seeds that are new machines with new identities at the old addresses are brought in") {
  sim::World world(6);
  form_with_seeds(world, 8);
  wipe_all(world, 0, 3);
  std::vector<NodeId> fresh;
  for (std::size_t i = 0; i < 3; ++i) {
    Credential c = world.credential(i).credential;
    c.id[0] ^= std::byte{0xff};
    c.name = "fresh" + std::to_string(i);
    fresh.push_back(c.id);
    world.set_credential(i, issue_credential(world.authority(), world.cluster(), c));
  }
  start_all(world, 0, 3);
  CHECK(world.run_until([&] { return all_joined(world); }, world.spec(0).config.rejoin_interval * 2));
  world.run_for(10s);
  for (std::size_t i = 3; i < 8; ++i) {
    for (const NodeId& id : fresh) CHECK(holds_alive(world.peek(i), id));
  }
}

TEST_CASE("whoever restarts with its ring is not joined by a seed that has none, but gives it the ring") {
  sim::World world(7);
  form_with_seeds(world, 4);
  for (std::size_t i = 0; i < 4; ++i) world.crash(i);
  for (std::size_t i = 0; i < 3; ++i) world.wipe_disk(i);
  start_all(world, 0, 3);
  world.run_for(5s);
  for (std::size_t i = 0; i < 3; ++i) CHECK_FALSE(world.peek(i).stats().joined);
  world.start(3);
  CHECK(world.run_until([&] { return world.all_alive() && all_joined(world); }, 10s));
}

TEST_CASE("a seed whose own credential has expired is named as the one at fault, and others let the joiner in") {
  sim::World world(9);
  constexpr std::int64_t kWallStart = 1'700'000'000 + 1000;
  sim::NodeSpec bygone = spec("bygone");
  bygone.not_after = wall_from_seconds(kWallStart + 1800);
  world.add(std::move(bygone));
  world.add(spec("good", {0}));
  world.start(0, true);
  world.run_for(100ms);
  world.start(1);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 5s));
  const auto joiner = world.add(spec("joiner", {0}));
  world.set_wall_offset(joiner, 2h);
  world.start(joiner);
  REQUIRE(world.run_until([&] { return world.count(Event::Kind::seed_refused) > 0; }, 5s));
  CHECK(world.events().back().node == joiner);
  CHECK(world.events().back().event.name == "bygone");
  CHECK(world.events().back().event.refusal == Refusal::expired);
  CHECK(world.events().back().event.endpoint == world.endpoint(0));
  // Both times: 1'700'002'800 is when its credential ended, and the joiner's clock is two hours ahead.
  const std::string& reason = world.events().back().event.reason;
  CAPTURE(reason);
  CHECK(reason.find(" to " + to_text(wall_from_seconds(kWallStart + 1800)) + ", ") != std::string::npos);
  CHECK(reason.find("this machine's clock says 2023-11-15T0") != std::string::npos);
  CHECK(world.count(Event::Kind::join_refused) == 0);
  world.join(joiner, {world.endpoint(1)});
  CHECK(world.run_until([&] { return world.peek(joiner).stats().joined; }, 5s));
}
