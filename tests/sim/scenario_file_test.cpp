// Scenarios from TOML: what is taken, and that each mistake is one clear line.
#include "sim/scenario/scenario_file.h"
#include "sim/run/swarm.h"
#include "sim/scenario/keys.h"
#include "sim/scenario/scenario_writer.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace quorumor;
using namespace quorumor::sim;

namespace {

Scenario good(std::string_view text, const std::vector<Override>& overrides = {}) {
  auto parsed = parse_scenario(text, "s.toml", overrides);
  if (!parsed) FAIL(parsed.error().front());
  return std::move(parsed).value();
}

// The only problem's line.
std::string bad(std::string_view text, const std::vector<Override>& overrides = {}) {
  const auto parsed = parse_scenario(text, "s.toml", overrides);
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().size() == 1);
  return parsed.error().front();
}

}  // namespace

TEST_CASE("an empty file is the default scenario, and it has no problems") {
  const Scenario s = good("");
  CHECK(s.cluster.nodes == 20);
  CHECK(s.cluster.protocol == Protocol::quorumor);
  CHECK(s.duration == 60s);
}

TEST_CASE("all kinds of values are read") {
  const Scenario s = good(R"(
name = "x"
seed = 7
duration = "2m"
[cluster]
nodes = 40
preset = "wan"
protocol = "swim+lifeguard"
lifeguard_buddy = false
zones = 2
[config]
suspicion_mult = 7
stream_probe = false
[network]
loss = "12.5%"
latency_least = "500us"
latency_most = "20ms"
latency_shape = "lognormal"
[[zone_link]]
from = 0
to = 1
latency_least = "40ms"
latency_most = "60ms"
[[action]]
do = "pause"
at = "10s"
every = "5s"
who = "25%"
for = "2s"
[[action]]
do = "cut"
who = "n0..n3, n9"
peers = "7 random"
one_way = true
[[adversary]]
behaviour = "silent"
who = "4 observers of n3"
[expect]
false_deaths = "= 0"
"first_detection_s.p99" = "<= 12"
suspicions = "1..3"
[expect_undefended]
false_deaths = "> 0"
)");
  CHECK(s.seed == 7);
  CHECK(s.cluster.config.probe_interval == Config::wan().probe_interval);
  CHECK(s.cluster.config.suspicion_mult == 7);
  CHECK_FALSE(s.cluster.config.stream_probe);
  CHECK_FALSE(s.cluster.lifeguard.buddy);
  CHECK(s.network.loss_ppm == 125'000);
  CHECK(s.network.latency->least == 500us);
  CHECK(s.network.latency->shape == Latency::Shape::lognormal);
  REQUIRE(s.zone_links.size() == 1);
  CHECK(s.zone_links[0].profile.latency->most == 60ms);
  REQUIRE(s.actions.size() == 2);
  CHECK(s.actions[0].who.kind == Picks::Kind::share);
  CHECK(s.actions[0].who.ppm == 250'000);
  CHECK(s.actions[0].lasts == 2s);
  CHECK(s.actions[1].who.ranges == std::vector<std::pair<std::size_t, std::size_t>>{{0, 3}, {9, 9}});
  CHECK(s.actions[1].peers.count == 7);
  REQUIRE(s.adversaries.size() == 1);
  CHECK(s.adversaries[0].who.kind == Picks::Kind::observers);
  CHECK(s.adversaries[0].who.subject == 3);
  REQUIRE(s.expect.size() == 3);
  CHECK(s.expect[0].least == 0);
  CHECK(s.expect[0].most == 0);
  CHECK(s.expect[1].most == 12);
  CHECK(s.expect[2].least == 1);
  CHECK(s.expect_undefended[0].least > 0);
}

TEST_CASE("an operator's deeds: epochs need nobody named, a revocation does") {
  const Scenario s = good(R"(
[cluster]
links_active = 3
[[action]]
do = "rotate"
[[action]]
do = "retire"
[[action]]
do = "revoke"
who = "n4"
[[action]]
do = "renew"
who = "n2"
peers = "n1"
for = "5s"
)");
  CHECK(s.cluster.links_active == 3);
  CHECK(s.actions[1].what == Action::What::retire);
  CHECK(s.actions[2].what == Action::What::revoke);
  CHECK(s.actions[3].what == Action::What::renew);
  CHECK(s.actions[3].lasts == 5s);
  CHECK(bad("[[action]]\ndo = \"revoke\"\n").find("`who` is missing") != std::string::npos);
  CHECK(bad("[[action]]\ndo = \"renew\"\n").find("`who` is missing") != std::string::npos);
}

TEST_CASE("a preset counts wherever it stands, and does not undo what [config] says") {
  const Scenario s = good("[config]\nsuspicion_mult = 9\n[cluster]\npreset = \"local\"\n");
  CHECK(s.cluster.config.suspicion_mult == 9);
  CHECK(s.cluster.config.probe_interval == Config::local().probe_interval);
}

TEST_CASE("a command line wins over the file") {
  const std::string_view text =
      "[cluster]\nnodes = 5\n[[action]]\ndo = \"crash\"\nwho = \"n1\"\n[expect]\nflaps = \"= 1\"\n";
  const Scenario s = good(text, {{"cluster.nodes", "9"},
                                 {"network.loss", "3%"},
                                 {"action.1.who", "n2..n3"},
                                 {"expect.flaps", "<= 4"},
                                 {"config.stream_probe", "false"},
                                 {"cluster.nodes", "10"}});
  CHECK(s.cluster.nodes == 10);
  CHECK(s.network.loss_ppm == 30'000);
  CHECK(s.actions[0].who.ranges[0].second == 3);
  REQUIRE(s.expect.size() == 1);
  CHECK(s.expect[0].most == 4);
  CHECK_FALSE(s.cluster.config.stream_probe);
}

TEST_CASE("each mistake is one line that names the place and what is allowed") {
  const struct {
    const char* text;
    const char* says;
  } kRows[] = {
      {"[cluster]\nnoodes = 5", "s.toml:2:10: unknown key 'noodes' in [cluster]; did you mean 'nodes'?"},
      {"nodes = 5", "s.toml:1:9: unknown key 'nodes'; it belongs to [cluster]"},
      {"[clutser]\nnodes = 5", "s.toml:2:9: unknown table [clutser]; did you mean [cluster]?"},
      {"[action]\ndo = \"crash\"", "s.toml:2:6: [action] is a list: write [[action]]"},
      {"[[cluster]]\nnodes = 5", "s.toml:2:9: [[cluster]] is one table: write [cluster]"},
      {"[cluster]\nnodes = 0", "s.toml:2:9: cluster.nodes must be from 1 to 20000, not 0"},
      {"[cluster]\nnodes = \"5\"", "s.toml:2:9: cluster.nodes must be a whole number from 1 to 20000"},
      {"[network]\nloss = \"120%\"", "s.toml:2:8: network.loss must be from \"0%\" to \"100%\", not 120%"},
      {"[network]\nloss = 0.2", "s.toml:2:8: network.loss must be a percentage in quotes, from \"0%\" to \"100%\""},
      {"[cluster]\nbeta = \"34%\"", "s.toml:2:8: cluster.beta must be from \"0%\" to \"33%\", not 34%"},
      {"duration = \"1,5s\"",
       "s.toml:1:12: duration \"1,5s\" has a comma; write a decimal point, as in 1.5s, and no thousands separator"},
      {"[cluster]\nprotocol = \"swin\"",
       "s.toml:2:12: cluster.protocol is not an allowed word; did you mean \"swim\"?"},
      {"[expect]\nfalse_death = \"= 0\"",
       "s.toml:2:15: expect.false_death is not a figure; did you mean \"false_deaths\"? (`quorumor-sim list --figures` "
       "prints all)"},
      {"[expect]\nfalse_deaths = 0",
       "s.toml:2:16: expect.false_deaths must be a bound in quotes: \"= 0\", \"<= 3\", \">= 3\", \"< 3\", \"> 0\" or "
       "\"1.4..1.8\""},
      {"[config]\nprobe_intervall = \"1s\"",
       "s.toml:2:19: config.probe_intervall is not a setting of a node; did you mean 'probe_interval'?"},
      {"[[action]]\ndo = \"crash\"", "s.toml: [[action]] of line 2 (crash): `who` is missing"},
      {"[[action]]\ndo = \"crash\"\nwho = \"n20\"",
       "s.toml: [[action]] of line 2 (crash): there is no n20; members are n0 to n19"},
      {"[[action]]\ndo = \"crash\"\nwho = \"n1\"\nat = \"60s\"",
       "s.toml: [[action]] of line 2 (crash): `at` 1m is not before the end, at 1m"},
      {"[[action]]\ndo = \"crash\"\nwho = \"m1\"",
       "s.toml:3:7: action.1.who must name members: \"all\", \"none\", \"n3\", \"n1..n5, n9\", \"25%\", \"7 random\", "
       "\"zone 2\", \"6 random of zone 1\" or \"4 observers of n3\", not \"m1\""},
      {"[[action]]\ndo = \"pause\"\nwho = \"n1\"", "s.toml: [[action]] of line 2 (pause): `for` is missing"},
      {"[[action]]\ndo = \"block\"\nwho = \"n1\"", "s.toml: [[action]] of line 2 (block): `for` is missing"},
      {"[[action]]\ndo = \"block\"\nwho = \"n1\"\nfor = \"2s\"\nevery = \"2s\"",
       "s.toml: [[action]] of line 2 (block): `every` is not longer than `for`, so the member would never be free"},
      {"[[adversary]]\nbehaviour = \"silent\"\nwho = \"60%\"\n[[adversary]]\nbehaviour = \"silent\"\nwho = \"50%\"",
       "s.toml: the shares of all [[adversary]] add up to more than 100%"},
      {"[cluster]\nlifeguard_probe = false", "s.toml: [cluster] lifeguard_... needs protocol = \"swim+lifeguard\""},
      {"[network]\nlatency_least = \"5ms\"", "s.toml: [network]: latency_least 5ms is above latency_most 2ms"},
      {"x = [", nullptr},
  };
  for (const auto& row : kRows) {
    CAPTURE(row.text);
    const std::string line = bad(row.text);
    if (row.says != nullptr) CHECK(line == row.says);
    CHECK(line.find('\n') == std::string::npos);
  }
}

TEST_CASE("mistakes about routers and ports are one line each") {
  const struct {
    const char* text;
    const char* says;
  } kRows[] = {
      {"[nat]\nwho = \"n1\"", "s.toml:2:7: [nat] is a list: write [[nat]]"},
      {"[[nat]]\nkind = \"mixed\"", "s.toml: [[nat]] of line 2: `who` is missing"},
      {"[[nat]]\nkind = \"symetric\"", "s.toml:2:8: nat.1.kind is not an allowed word; did you mean \"symmetric\"?"},
      {"[[nat]]\nwho = \"n20\"", "s.toml: [[nat]] of line 2: there is no n20; members are n0 to n19"},
      {"[[nat]]\nwho = \"all\"",
       "s.toml: [[nat]] of line 2: the others join by n0, so it must accept TCP; leave n0 out of `who`"},
      {"[[nat]]\nwho = \"3 relays of n1\"",
       "s.toml: [[nat]] of line 2: \"3 relays of n1\" is not known at the start; name the members"},
      {"[[nat]]\nwho = \"60%\"\n[[nat]]\nwho = \"50%\"", "s.toml: the shares of all [[nat]] add up to more than 100%"},
      {"[[ports]]\nwho = \"n1\"",
       "s.toml: [[ports]] of line 2: give block_udp = true, close_tcp = true, datagram_max or segment_max"},
      {"[[ports]]\nwho = \"n0..n3\"\nclose_tcp = true",
       "s.toml: [[ports]] of line 2: the others join by n0, so it must accept TCP; leave n0 out of `who`"},
      {"[[action]]\ndo = \"close\"\nwho = \"n1\"",
       "s.toml: [[action]] of line 2 (close): give block_udp = true or close_tcp = true"},
      {"[[action]]\ndo = \"crash\"\nwho = \"n1\"\nnat = \"none\"",
       "s.toml: [[action]] of line 2 (crash): `nat` belongs to roam"},
      {"[[action]]\ndo = \"roam\"\nwho = \"n1\"\nfor = \"1s\"",
       "s.toml: [[action]] of line 2 (roam): it does not end, so remove `for`"},
  };
  for (const auto& row : kRows) CHECK(bad(row.text) == row.says);
  CHECK(bad("", {{"nat.1.who", "n1"}}) == "--set nat.1.who: there is no [[nat]] number 1 in the file");
}

TEST_CASE("mistakes of --set name it, and make no new actions") {
  CHECK(bad("", {{"cluster.nodse", "3"}}) ==
        "--set cluster.nodse: unknown key 'nodse' in [cluster]; did you mean 'nodes'?");
  CHECK(bad("", {{"action.1.do", "crash"}}) == "--set action.1.do: there is no [[action]] number 1 in the file");
  CHECK(bad("", {{"cluster.nodes", "many"}}) ==
        "--set cluster.nodes: cluster.nodes must be a whole number from 1 to 20000");
}

TEST_CASE("problems are bounded, and the rest is counted") {
  std::string text;
  for (int i = 0; i < 30; ++i) text += "unknown_" + std::to_string(i) + " = 1\n";
  const auto parsed = parse_scenario(text, "s.toml");
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().size() == kScenarioProblemsMax + 1);
  CHECK(parsed.error().back() == "and 10 more problems");
}

TEST_CASE("every key has a place, a type and words for people, and none stands twice") {
  const auto keys = scenario_keys();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    CHECK_FALSE(keys[i].doc.empty());
    CHECK_FALSE(keys[i].takes.empty());
    for (std::size_t j = 0; j < i; ++j) CHECK((keys[i].table != keys[j].table || keys[i].name != keys[j].name));
  }
}

TEST_CASE("each scenario of the swarm is the same after it has been written and read") {
  const auto forget_lines = [](auto& parts) {
    for (auto& part : parts) part.line = 0;
  };
  for (std::uint64_t seed = 1; seed <= 600; ++seed) {
    const Scenario drawn = swarm_scenario(seed, {.views = seed % 3 == 0, .operations = seed % 3 == 1});
    const std::string text = write_scenario(drawn);
    CAPTURE(text);
    Scenario read = good(text);
    read.name = drawn.name;
    forget_lines(read.actions);
    forget_lines(read.adversaries);
    forget_lines(read.nats);
    forget_lines(read.ports);
    REQUIRE((read == drawn));
  }
}

TEST_CASE("a workload needs its kinds") {
  CHECK(bad("workload.bursts = true").ends_with("`kinds` is missing"));
  CHECK(bad(R"(workload.kinds = ["event", "mesage"])").ends_with(R"(did you mean "message"?)"));
}

TEST_CASE("a key of a hundred thousand parts is refused, and does not overflow the stack") {
  std::string text = "runs = 1\n";
  for (int i = 0; i < 130'000; ++i) text += "a.";
  const auto parsed = parse_scenario(text + "b = 1\n", "s.toml");
  REQUIRE_FALSE(parsed);
  CHECK(parsed.error().front() == "s.toml:2:1: more than 4096 dots up to this line; shorten the file");
}
