// Zones in the simulator: signed zones, choices of members, the figures, and latencies from a matrix.
#include "sim/run/runner.h"
#include "sim/run/swarm.h"
#include "sim/scenario/scenario_file.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>

using namespace quorumor;
using namespace quorumor::sim;

namespace {

Scenario zone_scenario_of(const std::string& text) {
  const auto parsed = parse_scenario("warm_up = \"2s\"\ncheck.liveness = false\n" + text, "s.toml");
  if (!parsed) FAIL(parsed.error().front());
  return parsed.value();
}

std::string matrix_problem(std::string_view text) {
  const auto matrix = LatencyMatrix::parse(text, "m");
  return matrix ? "" : matrix.error();
}

}  // namespace

TEST_CASE("only signed zones keep traffic in the zone") {
  const auto share = [](const std::string& keys) {
    const Scenario scenario = zone_scenario_of("duration = \"30s\"\n[cluster]\nnodes = 10\nzones = 2\n" + keys);
    return run_scenario(scenario, 1).figures.at("cross_zone_share");
  };
  CHECK(share("") == doctest::Approx(5.0 / 9).epsilon(0.1));
  CHECK(share("signed_zones = true\nzone_preference = false") == doctest::Approx(5.0 / 9).epsilon(0.1));
  CHECK(share("signed_zones = true") < 0.25);
}

TEST_CASE("between two members, an event and a payload cross once") {
  const auto figures = [](const std::string& size) {
    const std::string cluster = "duration = \"2s\"\n[cluster]\nnodes = 2\nzones = 2\n";
    return run_scenario(zone_scenario_of(cluster + "[[action]]\ndo = \"event\"\nwho = \"n0\"\nsize = " + size), 1)
        .figures;
  };
  CHECK(figures("400").at("cross_zone_share") == 1);
  CHECK(figures("400").at("event_crossings.max") == doctest::Approx(1.25).epsilon(0.2));
  CHECK(figures("200000").at("payload_crossings.max") == doctest::Approx(1.03).epsilon(0.02));
}

TEST_CASE("members are chosen by their zone") {
  const auto liars = [](const std::string& who) {
    const std::string cluster = "duration = \"1ms\"\n[cluster]\nnodes = 8\nzones = 3\n";
    return run_scenario(zone_scenario_of(cluster + "[[adversary]]\nbehaviour = \"silent\"\nwho = \"" + who + "\""), 1)
        .liars;
  };
  CHECK(liars("zone 1") == std::vector<std::size_t>{1, 4, 7});
  const auto two = liars("2 random of zone 0");
  CHECK(std::ranges::count_if(two, [](std::size_t i) { return i % 3 == 0; }) == 2);
  CHECK(two.size() == 2);
  for (const std::string who : {"zone 3", "3 random of zone 2"}) {
    CHECK_FALSE(
        parse_scenario("[cluster]\nnodes = 8\nzones = 3\n[[action]]\ndo = \"crash\"\nwho = \"" + who + "\"", "s"));
  }
}

TEST_CASE("some seeds of the swarm have signed zones, and all remain valid scenarios") {
  int signed_zones = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Scenario scenario = swarm_scenario(seed);
    signed_zones += scenario.cluster.signed_zones ? 1 : 0;
    CHECK(find_run_problems(scenario).empty());
  }
  CHECK(signed_zones > 15);
  CHECK(signed_zones < 50);
}

TEST_CASE("a matrix means the same however it is saved") {
  for (const char* text :
       {"0\t1.5\t80\n2\t0\t-1\n0\t-1\t0\n", "0 1,5 80\r\n2 0 nan\r\n\r\n- NA 0",
        "\xef\xbb\xbfRTT of 2024\n,a,b,c\nhost a,0,\"1,5\",80,\nb,2,0,0\nc,0,0,0\n",
        "# ms\r 0; 1.5; 8e1\r2;0;0 # lost\r0;0;0\r", "0, 1.5, 80\n2, 0, 0\n0, 0, 0\n", ",1.5,80\n2,,0\n0,0,\n",
        ";a;b;c\na;;1,5;80\nb;2;;0\nc;0;0;\n", "\t1.5\t80\n2\t\t0\n0\t0\t\n", "a\t\t1.5\t80\nb\t2\t\t0\nc\t0\t0\n",
        ",,0,1.5,80\n,,2,0,0\n,,0,0,0\n"}) {
    CAPTURE(text);
    const auto matrix = LatencyMatrix::parse(text, "m");
    REQUIRE(matrix);
    CHECK(matrix.value().hosts() == 3);
    CHECK(matrix.value().round_trip(0, 1) == Duration{1500us});
    CHECK(matrix.value().round_trip(1, 0) == Duration{2ms});
    CHECK(matrix.value().round_trip(2, 0) == Duration{80ms});
    CHECK_FALSE(matrix.value().round_trip(1, 2));
  }
}

TEST_CASE("a host's measured round trip to itself is ignored") {
  for (const char* const text : {"0.2 7\n7 5\n", "a,0.2,7\nb,7,5\n"}) {
    const auto matrix = LatencyMatrix::parse(text, "m");
    REQUIRE(matrix);
    CHECK(matrix.value().round_trip(0, 1) == Duration{7ms});
    CHECK_FALSE(matrix.value().round_trip(1, 1));
  }
}

TEST_CASE("a wrong matrix gets one line with the place and the cause") {
  CHECK(matrix_problem("").starts_with("m: no row of numbers"));
  CHECK(matrix_problem("0 1 2\n1 0 2\n").starts_with("m: 3 columns, but the rows end after 2"));
  CHECK(matrix_problem("0 1\n1 0\n1 1\n").starts_with("m:3: more rows than the 2 columns"));
  CHECK(matrix_problem("0 1 2\r\n1 0\r\n").starts_with("m:2: expected 3 values"));
  CHECK(matrix_problem("O 1 2\n1 0 2\n2 1 0").starts_with("m:3: more rows than the 2 columns after the first"));
  CHECK(matrix_problem("0 1\n1\x1b 0\n").starts_with("m:2: value 1, \"1?\", is not a number"));
  CHECK(matrix_problem(",5,6\n5,0,7\n6,7,0\n").ends_with("must be empty as in the first row"));
  CHECK(matrix_problem(",1,2\n1,,7\n2,7,\n").starts_with("m:1: 1, 2, ... after an empty cell"));
  CHECK(matrix_problem(",5,6\n,,7\n6,7,\n").starts_with("m:2: expected 3 values"));
  CHECK(matrix_problem("0 1e9\n1 0\n").ends_with("the unit is milliseconds"));
  CHECK(matrix_problem("0 1.5\n1,200 0\n").ends_with("remove thousands separators"));
  std::string wide = "0";
  for (std::size_t i = 0; i < 2 * LatencyMatrix::kHostsMax; ++i) wide += " 1";
  CHECK(matrix_problem(wide) == "m:1: more than 2600 hosts");
}

TEST_CASE("a link takes half of the measured round trip, and the usual latency where none was measured") {
  NetworkModel network;
  network.set_matrix(std::make_shared<const LatencyMatrix>(LatencyMatrix::parse("0 80 0\n60 0 0\n0 0 0", "m").value()),
                     100'000);
  CHECK(network.link(0, 1).latency == Latency{.least = 40ms, .most = 44ms});
  CHECK(network.link(4, 0).latency.least == 30ms);
  CHECK(network.link(0, 2).latency == Latency{});
  CHECK(network.link(NetworkModel::kNobody, 1).latency == Latency{});
}
