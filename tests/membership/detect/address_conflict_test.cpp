// Two members that claim one address, and one whose address is wrong: named, and nobody else's problem.
#include "node/core/explanation.h"
#include "support/labs/support.h"

#include <algorithm>
#include <set>

using namespace quorumor;
using namespace quorumor::test;

namespace {

constexpr std::size_t kNodes = 12;

enum class Wrong { nothing, shared, nowhere, loopback };

// The last node advertises node 3's address, or one where nobody is, or one that only its own machine can reach.
void form(sim::World& world, Wrong wrong) {
  for (std::size_t i = 0; i < kNodes; ++i) {
    auto s = spec("n" + std::to_string(i), i == 0 ? std::vector<std::size_t>{} : std::vector<std::size_t>{0});
    if (i + 1 == kNodes && wrong == Wrong::shared) s.advertise = {world.endpoint(3)};
    if (i + 1 == kNodes && wrong == Wrong::nowhere) s.advertise = {Endpoint::v4(10, 9, 9, 9, 7947)};
    if (i + 1 == kNodes && wrong == Wrong::loopback) s.advertise = {Endpoint::v4(127, 0, 1, 1, 7947)};
    world.add(s);
  }
  world.start(0, true);
  world.run_for(100ms);
  for (std::size_t i = 1; i < kNodes; ++i) world.start(i);
  world.run_for(90s);
}

int worst_health(const sim::World& world) {
  int worst = 0;
  for (std::size_t i = 0; i + 1 < kNodes; ++i) worst = std::max(worst, world.peek(i).stats().health);
  return worst;
}

struct Measured {
  int health = 0;       // the worst of the others, over a minute
  Duration detected{};  // until a crash is known to all others
};

Measured measure(std::uint64_t seed, Wrong wrong) {
  sim::World world(seed);
  form(world, wrong);
  Measured out;
  for (int i = 0; i < 60; ++i) {
    world.run_for(1s);
    out.health = std::max(out.health, worst_health(world));
  }
  const Instant crashed = world.now();
  world.crash(6);
  const auto known = [&] {
    for (std::size_t i = 0; i + 1 < kNodes; ++i) {
      if (i != 6 && world.state_of(6, i) != MemberState::dead) return false;
    }
    return true;
  };
  CHECK(world.run_until(known, 60s));
  out.detected = world.now() - crashed;
  return out;
}

}  // namespace

TEST_CASE("address: one member with a wrong one, or two with the same, cost the others neither health nor time") {
  Duration usual{}, shared{}, nowhere{};
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    usual += measure(seed, Wrong::nothing).detected;
    const Measured with_shared = measure(seed, Wrong::shared), with_nowhere = measure(seed, Wrong::nowhere);
    CHECK(with_shared.health <= 1);
    CHECK(with_nowhere.health <= 1);
    shared += with_shared.detected;
    nowhere += with_nowhere.detected;
  }
  MESSAGE("crash to dead everywhere, mean: usual ", usual.count() / 8'000'000, " ms, two at one address ",
          shared.count() / 8'000'000, " ms, one at a wrong address ", nowhere.count() / 8'000'000, " ms");
  CHECK(shared < usual * 5 / 4);
  CHECK(nowhere < usual * 5 / 4);
}

TEST_CASE("address: the crash of a member that nobody could ever ask is noticed all the same") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    form(world, Wrong::loopback);
    CHECK(world.all_see(MemberState::alive, kNodes - 1));
    world.crash(kNodes - 1);
    CHECK(world.run_until([&] { return world.all_see(MemberState::dead, kNodes - 1); }, 2min));
  }
  sim::World large(4);
  form_cluster(large, 40);
  auto nowhere = spec("nowhere", {0});
  nowhere.advertise = {Endpoint::v4(127, 0, 1, 1, 7947)};
  const auto last = large.add(nowhere);
  large.start(last);
  large.run_for(30s);
  large.crash(last);
  CHECK(large.run_until([&] { return large.all_see(MemberState::dead, last); }, 4min));
}

TEST_CASE(
    "address: two that claim one are named, once, by whoever finds one of them silent; a replaced machine is not") {
  sim::World world(5);
  form(world, Wrong::shared);
  CHECK(world.all_alive());  // the others have found a path to the one with the wrong address
  for (int i = 0; i < 50; ++i) {
    world.set_reachable([](std::size_t, std::size_t to) { return to != 3; });
    world.run_for(3s);
    world.set_reachable([](std::size_t, std::size_t) { return true; });
    world.run_for(3s);
  }
  std::size_t told = 0;
  for (const auto& r : world.events()) {
    if (r.event.kind != Event::Kind::address_conflict) continue;
    ++told;
    CHECK((r.event.id == world.id(kNodes - 1) || r.event.id == world.id(3)));
    CHECK(r.event.reason.find(world.endpoint(3).to_string()) != std::string::npos);
  }
  CHECK(told >= kNodes / 2);
  CHECK(told <= kNodes);  // once each
  std::size_t listed = 0;
  for (std::size_t i = 0; i + 1 < kNodes; ++i) {
    for (const AddressConflict& c : world.peek(i).stats().address_conflicts) {
      ++listed;
      CHECK(std::set<std::string>{c.silent, c.other} == std::set<std::string>{"n3", "n11"});
    }
  }
  CHECK(listed >= kNodes / 2);
  std::size_t explained = 0;
  for (const auto& [member, other] : {std::pair{3U, "n11"}, std::pair{11U, "n3"}}) {
    for (std::size_t i = 0; i + 1 < kNodes; ++i) {
      const auto why = world.peek(i).explain(world.now(), "n" + std::to_string(member));
      REQUIRE(why);
      CHECK(why->shared_addresses.size() == world.peek(i).stats().address_conflicts.size());
      for (const auto& shared : why->shared_addresses) {
        ++explained;
        CHECK(shared.name == other);
        CHECK(shared.endpoint == world.endpoint(3));
      }
    }
  }
  CHECK(explained == 2 * listed);
  CHECK(world.peek(0).explain(world.now(), "n5")->shared_addresses.empty());

  // An old machine's successor lives at its address.
  sim::World replaced(6);
  form_cluster(replaced, 6);
  replaced.crash(2);
  auto next = spec("successor", {0});
  next.replaces = 2;
  const auto successor = replaced.add(next);
  replaced.start(successor);
  replaced.run_for(3min);
  CHECK(replaced.state_of(2, 0) == MemberState::dead);
  CHECK(replaced.state_of(successor, 0) == MemberState::alive);
  CHECK(replaced.count(Event::Kind::address_conflict) == 0);
}
