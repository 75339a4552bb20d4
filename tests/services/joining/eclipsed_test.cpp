// The census in announcements, and what a node does that knows a small part of it (membership/parts/peers/census.h).
#include "support/labs/rotation_lab.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

using test::RotationLab;

std::uint32_t census_of(RotationLab& lab, std::size_t node) {
  return lab.world.peek(node).ring().newest_with_key()->announcement.announcement.census;
}

TEST_CASE("census: each epoch states the live members; a cluster that has outgrown it rotates after an hour") {
  const Config config;  // hours pass, so members probe each second, not five times
  REQUIRE(config.rotate_interval == 24h);
  RotationLab lab(31, 8, 1, config);
  CHECK(census_of(lab, 3) == 1);  // of the first epoch, when there was one member
  lab.world.run_for(55min);
  CHECK(lab.all_hold(1));
  CHECK(lab.world.run_until([&] { return lab.all_hold(2); }, 10min));
  CHECK(census_of(lab, 3) == 8);
  lab.world.run_for(2h);
  CHECK(lab.all_hold(2));  // and then once a day
}

TEST_CASE(
    "census: a newcomer that reaches one member of twelve reports it, and knows enough once it meets the others") {
  RotationLab lab(32, 12);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return lab.all_hold(2); }, 10s));
  const auto late = lab.world.add(test::spec("late", {6}));
  const auto is_apart = [late](std::size_t i) { return i == 6 || i == late; };
  lab.world.set_reachable([&](std::size_t a, std::size_t b) { return is_apart(a) == is_apart(b); });
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::eclipsed) > 0; }, 5min));  // member 6
  CHECK(lab.world.peek(6).stats().may_judge);  // it has met all the others

  lab.world.start(late);
  const auto knows_enough = [&] { return lab.world.peek(late).stats().knows_enough; };
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::eclipsed) > 1; }, 5min));
  CHECK_FALSE(knows_enough());
  CHECK_FALSE(lab.world.peek(late).stats().may_judge);
  CHECK(lab.world.count(Event::Kind::eclipsed) == 2);
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until(knows_enough, 60s));
}

TEST_CASE("census: genuine claims of members that a newcomer cannot reach do not let it judge, nor after a restart") {
  RotationLab lab(35, 20);
  sim::World& world = lab.world;
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(world.run_until([&] { return lab.all_hold(2); }, 10s));
  const auto late = world.add(test::spec("late", {6}));
  world.set_reachable([late](std::size_t a, std::size_t b) { return (a == 6 || a == late) == (b == 6 || b == late); });
  world.start(late);
  REQUIRE(world.run_until([&] { return world.peek(late).stats().joined; }, 5s));
  for (std::size_t i = 7; i < 20; ++i) {  // member 6 shows a second claim of each, as if it had just been made
    world.restart(i);
    const Member& origin = *CoreAccess::impl(world.core(i)).state.self;
    REQUIRE(test::offer(world, late, RumorKind::core, to_vector(origin.core->record)) == IntakeResult::accepted);
  }
  const auto may_judge = [&] { return world.peek(late).stats().may_judge; };
  const auto reports = [&](const sim::Recorded& r) { return r.node == late && r.event.kind == Event::Kind::eclipsed; };
  CHECK_FALSE(world.run_until(may_judge, 35s));
  CHECK(std::any_of(world.events().begin(), world.events().end(), reports));
  CHECK_FALSE(world.peek(late).stats().knows_enough);
  world.restart(late);
  CHECK_FALSE(world.run_until(may_judge, 10s));
  world.set_reachable(nullptr);
  CHECK(world.run_until(may_judge, 60s));
  world.run_for(15s);  // its list is on disk
  world.set_reachable([late](std::size_t a, std::size_t b) { return (a == late) == (b == late); });
  world.restart(late);
  CHECK(may_judge());
}

TEST_CASE("census: the authority's newer word is the way out where a cluster has shrunk and no keymaster is left") {
  RotationLab lab(36, 20);
  sim::World& world = lab.world;
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(world.run_until([&] { return lab.all_hold(2); }, 10s));
  const WallTime before = world.wall_of(0) - 1min;
  for (std::size_t i = 0; i < 17; ++i) world.leave(i);
  world.run_for(20s);
  const auto late = world.add(test::spec("late", {19}));
  world.start(late);
  world.run_for(1min);
  const auto tell = [&](WallTime at) {
    world.act(late, [&](NodeCore& core) { return core.tell_members(world.now(), 4, at); });
    return world.peek(late).stats();
  };
  CHECK_FALSE(tell(before).may_judge);  // the keymaster's word is newer
  const Stats told = tell(world.wall_of(late));
  CHECK(told.census == 4);
  CHECK(told.may_judge);
  CHECK(told.knows_enough);
}

TEST_CASE("census: liars that show an early epoch hide nothing from a newcomer that the authority told how many live") {
  RotationLab lab(34, 12);
  CHECK(census_of(lab, 6) == 1);
  const WallTime now = lab.world.peek(6).ring().newest_with_key()->announcement.announcement.signed_at + 1min;
  std::vector<std::size_t> late;
  for (const std::uint32_t told : {16u, 0u}) {
    sim::NodeSpec spec = test::spec("late" + std::to_string(told), {6});
    spec.members_told = told;
    spec.not_before = wall_from_seconds(unix_seconds(now));
    late.push_back(lab.world.add(std::move(spec)));
  }
  lab.world.run_for(2min);
  lab.world.set_reachable([](std::size_t a, std::size_t b) { return (a == 6 || a >= 12) == (b == 6 || b >= 12); });
  for (const std::size_t i : late) lab.world.start(i);
  lab.world.run_for(2min);
  const auto stats = [&](std::size_t i) { return lab.world.peek(late[i]).stats(); };
  CHECK(stats(0).joined);
  CHECK_FALSE(stats(0).may_judge);
  CHECK(stats(0).census == 16);
  CHECK(stats(1).joined);
  CHECK(stats(1).may_judge);  // it was told nothing, and the first epoch states one member

  lab.world.set_reachable(nullptr);
  REQUIRE(lab.world.run_until([&] { return lab.world.all_alive(); }, 60s));
  REQUIRE_FALSE(lab.rotate(0));
  CHECK(lab.world.run_until([&] { return stats(0).census == 14; }, 60s));  // what the newest epoch states is newer
  CHECK(stats(0).may_judge);
}

TEST_CASE("census: what the authority told before the cluster began outlasts the first epoch, and delays no second") {
  sim::World world(35);
  for (std::size_t i = 0; i < 5; ++i) {
    sim::NodeSpec spec = test::spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector{0UL});
    if (i == 0) spec.roles = {std::string(kKeymasterRole)};
    spec.config = Config{};
    spec.members_told = i < 4 ? 100 : 0;  // at not_before, long ago
    world.start(world.add(std::move(spec)), i == 0);
  }
  world.run_for(1min);
  CHECK(world.peek(1).stats().census == 100);
  CHECK_FALSE(world.peek(1).stats().may_judge);
  CHECK(world.peek(4).stats().census == 1);
  CHECK(world.run_until([&] { return world.peek(4).stats().census > 1; }, 2h));
}

TEST_CASE("census: a greater number from the authority stops a running node's verdicts, and its rotations state it") {
  RotationLab lab(37, 8);
  REQUIRE_FALSE(lab.rotate(0));
  const auto tell_and_rotate = [&lab](std::uint32_t members) {
    lab.world.run_for(2min);
    lab.world.act(0, [&](NodeCore& core) { return core.tell_members(lab.world.now(), members, lab.world.wall_of(0)); });
    CHECK(lab.world.peek(0).stats().may_judge == (members == 8));
    REQUIRE_FALSE(lab.rotate(0));
    CHECK(lab.world.run_until([&] { return census_of(lab, 1) == members; }, 10s));
    CHECK(lab.world.peek(1).stats().may_judge);
  };
  tell_and_rotate(1000);
  tell_and_rotate(8);  // the way back from a mistake
}

TEST_CASE("census: a keymaster that starts into an eclipse does not lower the census") {
  RotationLab lab(36, 16);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return census_of(lab, 1) == 16; }, 10s));
  sim::NodeSpec spec = test::spec("late", {1});
  spec.roles = {std::string(kKeymasterRole)};
  const std::size_t late = lab.world.add(std::move(spec));
  const auto is_apart = [&](std::size_t i) { return i == 1 || i == late; };
  lab.world.set_reachable([&](std::size_t a, std::size_t b) { return is_apart(a) == is_apart(b); });
  lab.world.run_for(2min);
  lab.world.start(late);
  lab.world.run_for(2min);
  REQUIRE_FALSE(lab.world.peek(late).stats().knows_enough);
  REQUIRE_FALSE(lab.rotate(late));
  lab.world.run_for(10s);
  CHECK(lab.world.peek(late).ring().newest_with_key()->epoch() == Epoch{3});
  CHECK(census_of(lab, late) == 16);
}

TEST_CASE("census: a member that is cut off from most others reports it, and a keymaster does not publish it") {
  const Config config;  // hours pass
  RotationLab lab(33, 16, 1, config);
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return census_of(lab, 3) == 16; }, 10s));
  const auto is_apart = [](std::size_t i) { return i < 3; };
  lab.world.set_reachable([&](std::size_t a, std::size_t b) { return is_apart(a) == is_apart(b); });
  const auto knows_enough = [&](std::size_t i) { return lab.world.peek(i).stats().knows_enough; };
  REQUIRE(lab.world.run_until([&] { return lab.world.count(Event::Kind::eclipsed) == 3; }, 5min));
  CHECK(knows_enough(5));
  CHECK_FALSE(knows_enough(0));
  CHECK(lab.world.peek(0).stats().may_judge);  // it has met all: perhaps the others have crashed
  lab.world.run_for(2h);                       // it forgets how many lived
  REQUIRE_FALSE(lab.rotate(0));
  REQUIRE(lab.world.run_until([&] { return census_of(lab, 0) != 16; }, 10s));
  CHECK(census_of(lab, 0) == 4);
  lab.world.set_reachable(nullptr);
  CHECK(lab.world.run_until([&] { return knows_enough(0) && knows_enough(1) && knows_enough(2); }, 5min));
}

}  // namespace
}  // namespace quorumor
