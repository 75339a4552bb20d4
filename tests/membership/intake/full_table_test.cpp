// A node that has no room for all members ranks other observers than the others do: it declares nobody dead, and says
// so.
#include "membership/state/forget_member.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

namespace {

// Has room for six members beside itself.
sim::World::Index add_small(sim::World& world) {
  sim::NodeSpec late = spec("small", {0});
  late.config.members_max = 6;
  return world.add(std::move(late));
}

}  // namespace

TEST_CASE("full table: a credential that no authority has signed does not make a node believe that it lacks a member") {
  sim::World world(6);
  start_cluster(world, 6);
  const auto node = add_small(world);
  world.start(node);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 30s));
  sim::NodeSpec foreign = spec("stranger", {0});
  foreign.foreign_authority = true;
  const SignedCredential& theirs = world.credential(world.add(std::move(foreign)));
  offer(world, node, RumorKind::credential, join_record(theirs.content, theirs.signature));
  CHECK(world.peek(node).stats().counters.members_refused == 1);
  CHECK(world.peek(node).stats().holds_all);
  const SignedCredential& ours = world.credential(world.add(spec("n7", {0})));
  offer(world, node, RumorKind::credential, join_record(ours.content, ours.signature));
  CHECK_FALSE(world.peek(node).stats().holds_all);
}

TEST_CASE("full table: a node that lacks a member declares nobody dead, until it has room again") {
  sim::World world(5);
  start_cluster(world, 7);
  const auto node = add_small(world);
  world.start(node);
  REQUIRE(world.run_until([&] { return world.peek(node).stats().counters.members_refused > 0; }, 30s));
  world.run_for(5s);
  CHECK_FALSE(world.peek(node).stats().holds_all);
  CHECK(world.peek(0).stats().holds_all);

  std::size_t held = 1;  // a member that it does hold
  while (world.state_of(held, node) != MemberState::alive) ++held;
  world.crash(held);
  const auto is_dead_at = [&](std::size_t reader) { return world.state_of(held, reader) == MemberState::dead; };
  REQUIRE(world.run_until([&] { return is_dead_at(0); }, 60s));
  REQUIRE(world.run_until([&] { return world.state_of(held, node) == MemberState::unreachable; }, 60s));
  world.run_for(60s);
  CHECK_FALSE(is_dead_at(node));

  world.act(node, [&](NodeCore& core) {
    const auto forgotten = core.call(world.now(), ForgetMember{"n" + std::to_string(held)});
    REQUIRE(forgotten.has_value());
    return forgotten.value();
  });
  const auto is_whole = [&] {
    const Stats stats = world.peek(node).stats();
    return stats.holds_all && stats.by_state[static_cast<std::size_t>(MemberState::alive)] == 7;
  };
  REQUIRE(world.run_until(is_whole, 3min));  // a sync has brought the member that had no room
  held = held == 6 ? 5 : held + 1;
  world.crash(held);
  CHECK(world.run_until([&] { return is_dead_at(node); }, 60s));
}
