// Scenarios with routers and closed ports: where members are placed, and what the actions do to the world.
#include "sim/run/placement.h"
#include "sim/run/runner.h"
#include "sim/scenario/scenario_file.h"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <string>

using namespace quorumor;
using namespace quorumor::sim;

namespace {

Scenario scenario_of(const std::string& text) {
  auto parsed = parse_scenario(text, "s.toml");
  if (!parsed) FAIL(parsed.error().front());
  return std::move(parsed).value();
}

// Calls `look` in the middle of each second of the measured time.
RunResult run_and_look(const Scenario& scenario, const std::function<void(World&, int second)>& look) {
  RunOptions options;
  options.visit = [&](World& world) {
    for (int second = 0; second < scenario.duration / 1s; ++second) {
      world.call_at(world.now() + second * 1s + 500ms, [&world, &look, second] { look(world, second); });
    }
  };
  return run_scenario(scenario, 1, options);
}

}  // namespace

TEST_CASE("a share of the members is placed behind routers of each kind, and no seed is") {
  const Scenario scenario = scenario_of(R"(
cluster.joins_by = 3
[[nat]]
who = "80%"
kind = "mixed"
members_per_router = 2
mapping_timeout = "45s"
[[nat]]
who = "5 random"
kind = "firewall"
[[ports]]
who = "all"
datagram_max = 600
[[ports]]
who = "n4"
block_udp = true
)");
  World world(1);
  Placement placement(scenario, 1);
  std::map<NatKind, int> members;
  std::map<World::RouterId, int> sharing;
  for (World::Index i = 0; i < scenario.cluster.nodes; ++i) {
    CHECK(placement.ports_of(i) == Ports{i == 4, false, 600});
    const auto router = placement.router_for(world, i);
    CHECK(router.has_value() == (i >= 3));
    if (!router) continue;
    const RouterSpec& spec = world.router(*router);
    ++members[spec.kind];
    CHECK(++sharing[*router] <= 2);
    CHECK(spec.mapping_timeout == (spec.kind == NatKind::firewall ? 30s : 45s));
  }
  CHECK(sharing.size() == 9);
  CHECK(members == std::map<NatKind, int>{{NatKind::one_to_one, 4},
                                          {NatKind::address_filtered, 4},
                                          {NatKind::port_filtered, 4},
                                          {NatKind::symmetric, 4},
                                          {NatKind::firewall, 1}});
  int later = 0;
  for (World::Index i = 20; i < 120; ++i) later += placement.router_for(world, i) ? 1 : 0;
  CHECK(later > 65);
  CHECK(later < 95);
}

TEST_CASE("members roam, routers are renumbered, and ports close for a time") {
  const Scenario scenario = scenario_of(R"(
warm_up = "1s"
duration = "5s"
cluster.nodes = 3
check.liveness = false
[[action]]
do = "roam"
at = "1s"
who = "n1"
nat = "symmetric"
[[action]]
do = "renumber"
at = "2s"
who = "n1"
[[action]]
do = "roam"
at = "4s"
who = "n1"
nat = "none"
[[action]]
do = "close"
at = "1s"
for = "2s"
who = "n2"
block_udp = true
[[action]]
do = "close"
at = "2s"
for = "2s"
who = "n2"
close_tcp = true
)");
  Endpoint own, outside;
  int looks = 0;
  run_and_look(scenario, [&](World& world, int second) {
    CAPTURE(second);
    ++looks;
    CHECK(world.is_filtered(1) == (second >= 1 && second < 4));
    CHECK((world.endpoint(1) == own) == (second == 2 || second == 3));
    CHECK((world.public_endpoint(1) == outside) == (second == 3));
    CHECK(world.ports(2).is_udp_blocked == (second == 1 || second == 2));
    CHECK(world.ports(2).is_tcp_closed == (second == 2 || second == 3));
    own = world.endpoint(1);
    outside = world.public_endpoint(1);
  });
  CHECK(looks == 5);
}

TEST_CASE("reach measures the time until a cut ends, and counts a pair that stays cut") {
  const Scenario scenario = scenario_of(R"(
warm_up = "1s"
duration = "4s"
cluster.nodes = 3
check.liveness = false
[[action]]
do = "cut"
who = "n1"
for = "2s"
[[action]]
do = "cut"
who = "n2"
[[action]]
do = "reach"
at = "100ms"
who = "n1"
)");
  const RunResult result = run_scenario(scenario, 1, {});
  CHECK(result.figures.at("unreached") == 1);
  CHECK(result.figures.at("reached_s.max") >= 1.9);
  CHECK(result.figures.at("reached_s.max") <= 2.5);
  CHECK(result.samples.at("first_reached_s") == result.samples.at("reached_s"));
}
