// Whom a restarted node dials: its anchors (services/joining/anchors.h), and the members that it misses (roll_call.h).
#include "sim/world/formed.h"
#include "support/labs/rotation_lab.h"

#include <set>

namespace quorumor {
namespace {

using Index = sim::World::Index;

std::set<Index> anchors_of(sim::World& world, Index node) {
  std::set<Index> out;
  for (const NodeId& id : CoreAccess::impl(world.core(node)).anchors.ids()) out.insert(*world.find(id));
  return out;
}

// The members that `node` dials from now on, in order.
void watch_dials(sim::World& world, Index node, std::vector<Index>& dialled) {
  world.add_meddler(node, [&](NodeCore&, std::span<const Output> outputs) {
    for (const Output& output : outputs) {
      const auto* const request = std::get_if<StreamRequest>(&output);
      if (request != nullptr && request->action == StreamRequest::Action::dial)
        dialled.push_back(*world.find(request->to));
    }
    return outputs;
  });
}

Config without_stream_probes() {
  Config out;
  out.stream_probe = false;
  return out;
}

// Joins by member 1.
Index add_in_zone(sim::World& world, std::uint32_t zone) {
  sim::NodeSpec spec = test::spec("new" + std::to_string(world.size()), {1});
  spec.zone = zone;
  const Index added = world.add(std::move(spec));
  world.start(added);
  return added;
}

TEST_CASE("anchors: a crowd in one network gets one place while other networks have none; they are dialled first") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    sim::start_formed(world, 30, without_stream_probes(), 1);
    const std::set<Index> others{add_in_zone(world, 1), add_in_zone(world, 2), add_in_zone(world, 3)};
    world.run_for(kAnchorsMax * Config{}.rejoin_interval + 15s);
    const std::set<Index> anchors = anchors_of(world, 0);
    REQUIRE(anchors.size() == kAnchorsMax);
    CHECK(std::includes(anchors.begin(), anchors.end(), others.begin(), others.end()));

    std::vector<Index> dialled;
    world.crash(0);
    world.set_seeds(0, {});
    watch_dials(world, 0, dialled);
    world.start(0);
    REQUIRE(dialled.size() == Joiner::kRemembered);
    CHECK(std::set<Index>(dialled.begin(), dialled.begin() + kAnchorsMax) == anchors);
  }
}

TEST_CASE("anchors: no newcomer displaces one, and one that has crashed gives way") {
  sim::World world(4);
  sim::start_formed(world, 8, {}, 1);
  world.run_for(kAnchorsMax * Config{}.rejoin_interval + 15s);
  const std::set<Index> before = anchors_of(world, 0);
  REQUIRE(before.size() == kAnchorsMax);
  for (std::uint32_t zone = 1; zone <= 12; ++zone) add_in_zone(world, zone);
  world.run_for(3min);
  CHECK(anchors_of(world, 0) == before);
  world.crash(*before.begin());
  world.run_for(Config{}.rank_after + 1min);
  const std::set<Index> after = anchors_of(world, 0);
  CHECK(after.size() == kAnchorsMax);
  for (const Index old : before) CHECK(after.contains(old) == (old != *before.begin()));
}

TEST_CASE("anchors: a node that is cut off from most members keeps them") {
  test::RotationLab lab(5, 16, 1, Config{});
  REQUIRE_FALSE(lab.rotate(0));
  lab.world.run_for(kAnchorsMax * Config{}.rejoin_interval + 15s);
  const std::set<Index> before = anchors_of(lab.world, 1);
  REQUIRE(before.size() == kAnchorsMax);
  Index liar = 2;
  while (before.contains(liar)) ++liar;
  lab.world.set_reachable([=](Index a, Index b) { return (a == 1 || a == liar) == (b == 1 || b == liar); });
  lab.world.run_for(20min);
  CHECK(anchors_of(lab.world, 1) == before);
}

// To this node, a member that cannot read its pings looks like one that has crashed.
TEST_CASE("roll call: a restarted node dials each member that does not answer its pings, and then stops") {
  constexpr std::size_t kAll = 30, kSilent = 20;
  sim::World world(6);
  sim::start_formed(world, kAll, without_stream_probes(), 1);
  world.run_for(45s);  // a list is on disk
  world.crash(0);
  for (Index i = kAll - kSilent; i < kAll; ++i) world.crash(i);
  world.set_seeds(0, {1});
  std::vector<Index> dialled;
  watch_dials(world, 0, dialled);
  world.start(0);
  world.run_for(35s);
  for (Index i = kAll - kSilent; i < kAll; ++i) {
    CAPTURE(i);
    CHECK(std::count(dialled.begin(), dialled.end(), i) > 0);
  }
  world.run_for(30s);
  CHECK_FALSE(CoreAccess::impl(world.core(0)).roll_call.next_deadline());
}

}  // namespace
}  // namespace quorumor
