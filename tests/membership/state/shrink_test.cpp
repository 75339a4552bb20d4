// What lowers n and the census: signed leaves after two minutes, silence after an hour (membership/state/absences.h).
#include "support/labs/rotation_lab.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

using Index = sim::World::Index;

std::size_t n_at(const sim::World& world, Index node) { return world.peek(node).stats().quorum.basis; }

void leave_all(sim::World& world, Index from, Index to) {
  for (Index i = from; i < to; ++i) world.leave(i);
  world.run_for(6s);
  for (Index i = from; i < to; ++i) world.crash(i);
}

TEST_CASE("shrink: signed leaves lower n after two minutes, and only until the members return") {
  sim::World world(1);
  test::form_cluster(world, 12);
  leave_all(world, 4, 12);
  world.run_for(100s);
  CHECK(n_at(world, 1) == 12);
  world.run_for(30s);
  CHECK(n_at(world, 1) == 4);
  for (Index i = 4; i < 7; ++i) world.start(i);
  world.run_for(10s);
  for (Index i = 4; i < 7; ++i) world.crash(i);
  world.run_for(10min);
  CHECK(n_at(world, 1) == 7);
}

TEST_CASE("shrink: a member that joins and leaves again and again takes nothing off the silent members") {
  sim::World world(2);
  test::form_cluster(world, 10);
  for (Index i = 3; i < 10; ++i) world.crash(i);
  for (int round = 0; round < 4; ++round) {
    leave_all(world, 2, 3);
    world.run_for(3min);
    CHECK(n_at(world, 1) == 9);
    world.start(2);
    world.run_for(20s);
    CHECK(n_at(world, 1) == 10);
  }
}

TEST_CASE("shrink: the leave of a process that this node never heard lowers nothing") {
  sim::World world(3);
  test::form_cluster(world, 6);
  world.set_reachable([](Index a, Index b) { return a != 5 && b != 5; });
  world.restart(5);
  world.leave(5);
  const ByteVector leave = to_vector(CoreAccess::impl(world.peek(5)).state.self->core->record);
  world.crash(5);
  REQUIRE(test::offer(world, 1, RumorKind::core, leave) == IntakeResult::accepted);
  REQUIRE(world.state_of(5, 1) == MemberState::left);
  world.run_for(10min);
  CHECK(n_at(world, 1) == 6);
}

TEST_CASE("shrink: restarts neither prolong nor shorten the hour of silent members") {
  sim::World world(4);
  test::form_cluster(world, 8);
  for (Index i = 3; i < 8; ++i) world.crash(i);
  for (int restarts = 0; restarts < 3; ++restarts) {
    world.run_for(19min);
    world.restart(1);
    world.run_for(10s);
    CHECK(n_at(world, 1) == 8);
  }
  world.run_for(15min);
  CHECK(n_at(world, 1) == 3);
}

TEST_CASE("shrink: the time in which a node is down does not count for the hour") {
  sim::World world(5);
  test::form_cluster(world, 5);
  world.run_for(20s);
  for (Index i = 0; i < 5; ++i) world.crash(i);
  world.run_for(3h);
  world.start(1);
  world.run_for(50min);
  CHECK(n_at(world, 1) == 5);
}

TEST_CASE("shrink: a node that crashes seconds after its join remembers the size of its cluster") {
  sim::World world(8);
  test::form_cluster(world, 5);
  world.set_reachable([](Index a, Index b) { return a != 2 && b != 2; });
  world.restart(2);
  CHECK(n_at(world, 2) >= 4);
}

TEST_CASE("shrink: leaves also lower n at a node that has just restarted") {
  sim::World world(6);
  test::form_cluster(world, 10);
  world.run_for(20s);
  world.restart(1);
  world.run_for(20s);
  leave_all(world, 4, 10);
  world.run_for(130s);
  CHECK(n_at(world, 1) == 4);
}

TEST_CASE("shrink: after leaves the keymaster lowers the census, and a newcomer declares deaths") {
  test::RotationLab lab(7, 20, 1, Config{});
  sim::World& world = lab.world;
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(world.run_until([&] { return lab.all_hold(2); }, 10s));
  REQUIRE(world.peek(1).stats().census == 20);
  SUBCASE("leaves") {
    leave_all(world, 2, 20);
    REQUIRE(world.run_until([&] { return world.peek(1).stats().census == 2; }, 150s));
    const Index late = world.add(test::spec("late", {0}));
    world.start(late);
    world.run_for(10s);
    world.crash(1);
    CHECK(world.run_until([&] { return world.state_of(1, late) == MemberState::dead; }, 20s));
    world.run_for(10min);
    CHECK(lab.epoch_of(0) == Epoch{3});
  }
  SUBCASE("leaves, and then the keymaster restarts") {
    leave_all(world, 2, 20);
    world.run_for(20s);
    world.restart(0);
    CHECK(world.run_until([&] { return world.peek(1).stats().census == 2; }, 150s));
  }
  SUBCASE("crashes do not") {
    for (Index i = 2; i < 20; ++i) world.crash(i);
    world.run_for(10min);
    CHECK(lab.all_hold(2));
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(world.peek(0).stats().census == 20);
  }
}

TEST_CASE("absences: what is stored restores the same count at every later time") {
  const Instant start{1000s};
  Absences before;
  before.on_gone(start, NodeId{std::byte{1}});
  before.on_gone(start + 30min, NodeId{std::byte{2}});
  before.on_gone(start + 40min, NodeId{std::byte{3}});
  before.on_left(start + 40min, NodeId{std::byte{3}});
  const StoredAbsences stored = before.save(start + 40min, 5);
  Absences after;
  after.restore(start, 9, stored);
  const std::pair<Duration, std::size_t> counts[] = {{1min, 8},  {2min, 7},  {24min, 7}, {25min, 6},
                                                     {54min, 6}, {55min, 5}, {65min, 0}};
  for (const auto& [later, count] : counts) {
    after.expire(start + later);
    CHECK(after.count() == count);
  }
  CHECK(after.released() == 1);
  after.expire(start + 70min);
  CHECK(after.save(start + 70min, 5).empty());
}

}  // namespace
}  // namespace quorumor
