// The first-hand judgement `failed` (membership/detect/failure_watch.h), in whole clusters.
#include "sim/world/process.h"
#include "support/labs/support.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace quorumor {
namespace {

using Index = sim::World::Index;
using Kind = Event::Kind;

bool is_failed(const sim::World& world, Index subject, Index reader) {
  bool out = false;
  world.peek(reader).for_each_member(
      [&](const MemberView& m) { out = out || (m.id == world.id(subject) && m.failed); });
  return out;
}

std::size_t failed_at(const sim::World& world, Index reader) { return world.peek(reader).stats().failed; }

// The notices `failed` and `recovered` of one reader about one member.
std::vector<Kind> reports(const sim::World& world, Index subject, Index reader) {
  std::vector<Kind> out;
  for (const auto& r : world.events()) {
    const bool is_flag = r.event.kind == Kind::member_failed || r.event.kind == Kind::member_recovered;
    if (is_flag && r.node == reader && r.event.id == world.id(subject)) out.push_back(r.event.kind);
  }
  return out;
}

void isolate(sim::World& world, Index node) {
  world.set_reachable([node](Index a, Index b) { return (a == node) == (b == node); });
}

TEST_CASE("failed: the last of four members reports three crashes, without a quorum and without a death") {
  sim::World world(1);
  test::form_cluster(world, 4);
  for (Index i = 1; i < 4; ++i) world.crash(i);
  world.run_for(8s);
  CHECK(failed_at(world, 0) == 0);  // two shortest windows have not passed
  CHECK(world.run_until([&] { return failed_at(world, 0) == 3; }, 37s));
  world.run_for(5min);
  CHECK(world.count(Kind::member_dead) == 0);
  for (Index i = 1; i < 4; ++i) CHECK(reports(world, i, 0) == std::vector{Kind::member_failed});
}

TEST_CASE("failed: a suspect that has failed does not count as a possible accuser") {
  sim::World world(1);
  test::form_cluster(world, 12);
  for (Index i = 1; i < 12; ++i) world.crash(i);
  const auto count = [&](MemberState state) {
    std::size_t out = 0;
    world.peek(0).for_each_member([&](const MemberView& m) { out += m.failed && m.state == state ? 1 : 0; });
    return out;
  };
  REQUIRE(world.run_until([&] { return count(MemberState::suspect) > 0; }, 2min));
  CHECK(world.peek(0).stats().failed_live == count(MemberState::alive) + count(MemberState::suspect));
}

TEST_CASE("failed: a death is reported once, and a restart ends it") {
  sim::World world(2);
  test::form_cluster(world, 5);
  world.crash(4);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 4); }, 20s));
  CHECK(is_failed(world, 4, 1));
  world.run_for(1min);
  world.start(4);
  world.run_for(3s);
  CHECK(reports(world, 4, 1) == std::vector{Kind::member_failed, Kind::member_recovered});
}

TEST_CASE("failed: a newer claim alone does not clear the flag, and causes the probe that does") {
  sim::World world(3);
  test::form_cluster(world, 5);
  world.crash(4);
  REQUIRE(world.run_until([&] { return world.all_see(MemberState::dead, 4); }, 20s));
  world.run_for(30s);
  isolate(world, 4);
  world.start(4);
  const auto probes = [&] { return CoreAccess::impl(world.peek(1)).probes.is_running(world.id(4), ProbeKind::check); };
  const ByteVector claim = to_vector(CoreAccess::impl(world.peek(4)).state.self->core->record);
  REQUIRE(test::offer(world, 1, RumorKind::core, claim) == IntakeResult::accepted);
  CHECK(world.state_of(4, 1) == MemberState::alive);
  CHECK(is_failed(world, 4, 1));
  CHECK(world.run_until(probes, 1100ms));
  world.set_reachable(nullptr);
  CHECK(world.run_until([&] { return !is_failed(world, 4, 1); }, 3s));
}

TEST_CASE("failed: a first frame that was overtaken does not clear the flag for a moment") {
  sim::World world(3);
  test::form_cluster(world, 4);
  isolate(world, 1);
  REQUIRE(world.run_until([&] { return is_failed(world, 2, 1); }, 60s));
  sim::with_core(world, 1, [&](auto& core) {
    Member& sender = *core.state.table.find(world.id(2));
    sender.heard = false;
    Message message;
    message.kind = MessageKind::want;
    core.frames.take({&sender, core.state.ring.newest()->name(), {}, /*is_newest=*/false}, message, std::nullopt);
  });
  world.run_for(20s);
  CHECK(reports(world, 2, 1) == std::vector{Kind::member_failed});
}

TEST_CASE("failed: a member that leaves is not failed") {
  sim::World world(4);
  test::form_cluster(world, 4);
  world.leave(3);
  world.run_for(2s);
  world.crash(3);
  world.run_for(2min);
  CHECK(world.count(Kind::member_failed) == 0);
}

TEST_CASE("failed: a member that answers only through relays, or only by stream, is not failed") {
  sim::World world(5);
  test::form_cluster(world, 5);
  SUBCASE("relays") {
    world.set_reachable([](Index a, Index b) { return std::min(a, b) != 1 || std::max(a, b) != 2; });
  }
  SUBCASE("stream") {
    for (Index i = 0; i < 4; ++i) world.set_loss(i, 4, sim::World::kAll);
  }
  world.run_for(3min);
  CHECK(world.count(Kind::member_failed) == 0);
}

TEST_CASE("failed: a node that is cut off reports all others, and finds all again seconds after the first answers") {
  sim::World world(6);
  test::form_cluster(world, 30);
  isolate(world, 7);
  CHECK(world.run_until([&] { return failed_at(world, 7) == 29; }, 30s));
  CHECK(world.peek(7).stats().counters.accusations_signed < 20);  // its sweep accuses nobody
  world.run_for(10min);
  world.set_reachable(nullptr);
  REQUIRE(world.run_until([&] { return failed_at(world, 7) < 29; }, 60s));
  CHECK(world.run_until([&] { return failed_at(world, 7) == 0; }, 3s));
}

TEST_CASE("failed: a node that misses all gossip about a crash still reports it in time") {
  sim::World world(7);
  test::form_cluster(world, 50);
  for (Index crashed = 45; crashed < 50; ++crashed) {
    isolate(world, 7);
    world.crash(crashed);
    world.run_for(10s);
    world.set_reachable(nullptr);
    CHECK(world.run_until([&] { return is_failed(world, crashed, 7); }, 25s));
    world.run_for(30s);
  }
}

TEST_CASE("failed: a crash that follows a mass crash does not wait for the stalled probe cycle") {
  for (const std::uint64_t seed : {9U, 10U, 11U}) {
    CAPTURE(seed);
    sim::World world(seed);
    test::form_cluster(world, 24);
    for (Index i = 2; i < 24; ++i) world.crash(i);
    REQUIRE(world.run_until([&] { return failed_at(world, 0) == 22; }, 60s));
    world.run_for(15s);  // the sweep has ended
    world.crash(1);
    CHECK(world.run_until([&] { return is_failed(world, 1, 0); }, 30s));
  }
}

TEST_CASE("gate: where TCP closes after the join, equal digests stand in for the syncs") {
  sim::World world(8);
  test::form_cluster(world, 6);
  const Index late = world.add(test::spec("late", {0}));
  for (Index i = 1; i < late; ++i) world.network().set_listening(i, false);
  world.start(late);
  // A tunnel would take over from TCP, so its hello is lost: that is longer than any probe.
  std::vector<Output> kept;
  world.add_meddler(late, [&kept](NodeCore&, std::span<const Output> outputs) -> std::span<const Output> {
    kept.assign(outputs.begin(), outputs.end());
    std::erase_if(kept, [](const Output& output) {
      const auto* const sent = std::get_if<Transmit>(&output);
      return sent != nullptr && sent->datagram.front() != kLongType && sent->datagram.size() > 300;
    });
    return kept;
  });
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
  CHECK(world.peek(late).stats().hindrance == Hindrance::too_few_syncs);
  CHECK(world.run_until([&] { return world.peek(late).stats().hindrance == Hindrance::none; }, 10s));
  CHECK(CoreAccess::impl(world.peek(late)).state.synced_with.size() == 1);
  world.crash(5);
  CHECK(world.run_until([&] { return world.state_of(5, late) == MemberState::dead; }, 20s));
}

}  // namespace
}  // namespace quorumor
