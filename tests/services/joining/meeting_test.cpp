// Nodes that join at the same time: none is in the list that the other is told, and yet they soon hear each other. And
// what a newcomer does with that list.
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

struct Pairs {
  std::size_t known = 0, met = 0, all = 0;
};

Pairs count_pairs(const sim::World& world) {
  Pairs out;
  for (std::size_t reader = 0; reader < world.size(); ++reader) {
    const MemberTable& table = CoreAccess::impl(world.peek(reader)).state.table;
    for (std::size_t subject = 0; subject < world.size(); ++subject) {
      const Member* const member = table.find(world.id(subject));
      ++out.all;
      out.known += member != nullptr && member->state == MemberState::alive ? 1 : 0;
      out.met += member != nullptr && member->met ? 1 : 0;
    }
  }
  return out;
}

}  // namespace

TEST_CASE("nodes that join at once have all met long before the probe cycle has come round") {
  std::size_t size = 0;
  SUBCASE("a mass start") { size = 60; }
  SUBCASE("too few for a mass start") { size = 16; }
  sim::World world(41);
  for (std::size_t i = 0; i < size; ++i) {
    auto s = spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
    s.config = Config::lan();
    world.add(std::move(s));
  }
  world.start(0, true);
  world.run_for(1s);
  for (std::size_t i = 1; i < size; ++i) world.start(i);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.run_for(5s);
  const Pairs pairs = count_pairs(world);
  CHECK(pairs.known == pairs.all);
  CHECK(pairs.met == pairs.all);
}

TEST_CASE("a newcomer does not pass on the list that it is told, and everybody hears of the newcomer") {
  sim::World world(42);
  start_formed(world, 100, Config::lan());
  world.run_for(1s);
  const std::size_t late = world.add(spec("late", {0}));
  world.start(late);
  REQUIRE(world.run_until([&] { return world.all_alive(); }, 20s));
  world.run_for(5s);
  const Counters& counters = CoreAccess::impl(world.core(late)).state.counters;
  CHECK(counters.rumors_accepted >= 300);  // credential, claim and addresses of a hundred members
  CHECK(counters.gossip_bytes_out < 50'000);
}

TEST_CASE("where half of all TCP segments are lost, newcomers join within seconds") {
  constexpr std::size_t kNewcomers = 100;
  sim::World world(43);
  start_formed(world, 20, Config::lan());
  sim::LinkProfile lossy;
  lossy.stream_loss_ppm = 500'000;
  world.network().set_everywhere(lossy);
  const std::size_t first = world.size();
  for (std::size_t i = 0; i < kNewcomers; ++i) world.add(spec("late" + std::to_string(i), {i % 20}));
  for (std::size_t i = 0; i < kNewcomers; ++i) world.start(first + i);
  const auto joined = [&] {
    std::size_t out = 0;
    for (std::size_t i = 0; i < kNewcomers; ++i) out += world.peek(first + i).stats().joined ? 1 : 0;
    return out;
  };
  // After 6 and 15 s; with one connection at a time after 12 and 38 s.
  CHECK(world.run_until([&] { return joined() >= kNewcomers * 95 / 100; }, 9s));
  CHECK(world.run_until([&] { return joined() == kNewcomers; }, 15s));
}

// Handlers run member-join only for a member that this node has met (agent/handlers/member_roster.h).
TEST_CASE("a newcomer and 200 members meet each other within seconds, under loss and with partial views") {
  for (const std::size_t view : {std::size_t{0}, std::size_t{32}}) {
    CAPTURE(view);
    Config config = Config::lan();
    config.view_max = view;
    sim::World world(43);
    start_formed(world, 200, config);
    world.set_loss(50'000);
    auto late = spec("late", {0});
    late.config = config;
    world.start(world.add(std::move(late)));
    world.run_for(10s);
    const Pairs pairs = count_pairs(world);
    CHECK(pairs.met == pairs.all);
  }
}

TEST_CASE("members that have met send each other no introduction in their first round of probes") {
  sim::World world(44);
  for (std::size_t i = 0; i < 30; ++i) {
    auto s = spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
    s.config = Config::lan();
    world.start(world.add(std::move(s)), i == 0);
    world.run_for(50ms);
  }
  const auto introductions = [&] {
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < world.size(); ++i) sum += world.peek(i).stats().counters.introductions_out;
    return sum;
  };
  world.run_for(3s);
  const std::uint64_t before = introductions();
  world.run_for(30s);
  // Of 900 probes. A pair that has met only in a sync has not exchanged an ack yet.
  CHECK(introductions() - before <= 2 * world.size());
  CHECK(world.count(Event::Kind::member_suspect) == 0);
}

TEST_CASE("of any two that join at once on a busy host, one knows the other when it has joined") {
  sim::World world(45);
  world.start(world.add(spec("n0")), true);
  world.run_for(1s);
  for (std::size_t i = 1; i <= 20; ++i) world.start(world.add(spec("n" + std::to_string(i), {0})));
  for (std::size_t i = 1; i <= 20; ++i) world.set_pause(i, true);
  world.run_for(700ms);
  for (std::size_t i = 1; i <= 20; ++i) world.set_pause(i, false);
  REQUIRE(world.run_until([&] { return world.count(Event::Kind::joined) == world.size(); }, 5s));
  std::set<std::size_t> joined;
  std::set<std::pair<std::size_t, std::size_t>> pairs;
  for (const sim::Recorded& r : world.events()) {
    if (r.event.kind == Event::Kind::joined) joined.insert(r.node);
    if (r.event.kind != Event::Kind::member_alive || joined.contains(r.node)) continue;
    const std::size_t other = *world.find(r.event.id);
    pairs.insert(std::minmax<std::size_t>({r.node, other}));
  }
  CHECK(pairs.size() == world.size() * (world.size() - 1) / 2);
}

TEST_CASE("two newcomers that were in none of each other's lists meet once gossip tells of them") {
  sim::World world(46);
  start_formed(world, 100, Config::lan());
  for (const std::size_t seed : {0U, 1U}) {
    auto late = spec("late" + std::to_string(seed), {seed});
    late.config = Config::lan();
    world.start(world.add(std::move(late)));
  }
  world.set_reachable([](std::size_t a, std::size_t b) { return a % 2 == b % 2; });
  world.run_for(3s);
  world.set_reachable(nullptr);
  world.run_for(5s);
  const Pairs pairs = count_pairs(world);
  CHECK(pairs.met == pairs.all);
}
