// The warning of `quorumor check` about round trips above probe_timeout.
#include "services/failures/late_answers.h"

#include "sim/world/formed.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("late answers: a slow network is reported for as long as it lasts, and one slow member is not") {
  sim::World world(81);
  start_formed(world, 10, Config::lan());
  const auto warning = [&] { return world.peek(0).services().get<LateAnswers>().warning(); };
  const auto warns = [&] { return warning().has_value(); };
  world.run_for(20s);
  SUBCASE("one member") {
    sim::LinkProfile slow;
    slow.latency = sim::Latency{sim::Latency::Shape::uniform, 700ms, 700ms};
    world.network().set_sender(5, slow);
    CHECK_FALSE(world.run_until(warns, 120s));
  }
  SUBCASE("all paths") {
    world.set_latency(350ms, 350ms);
    REQUIRE(world.run_until(warns, 30s));
    CHECK(warning().value().find("probe_timeout (500ms)") != std::string::npos);
    world.run_for(8min);  // the paths count as long by now, and no longer as congested
    CHECK(warns());
    world.set_latency(1ms, 1ms);
    CHECK(world.run_until([&] { return !warns(); }, 90s));
  }
}
