// Processes with their own monotonic clocks.
#include "sim/cast/inspect.h"
#include "sim/world/formed.h"
#include "support/labs/support.h"

#include <set>

using namespace quorumor;

TEST_CASE("a deadline on a drifting clock comes neither early nor late") {
  for (const std::int64_t drift_ppm : {-90'000, -1, 0, 333, 90'000}) {
    CAPTURE(drift_ppm);
    const sim::ProcessClock clock(Instant{1000s}, Instant{5ms}, drift_ppm);
    CHECK(clock.reading_at(Instant{1001s}) == Instant{1005ms + drift_ppm * 1us});
    for (const Duration after : std::initializer_list<Duration>{1ns, 999'999ns, 1s, 3650 * 24h + 7ns}) {
      const Instant deadline = clock.origin() + after;
      CHECK(clock.reading_at(clock.world_time_of(deadline)) >= deadline);
      CHECK(clock.reading_at(clock.world_time_of(deadline) - 1ns) < deadline);
    }
    CHECK(clock.world_time_of(Instant::min()) == Instant{});
    CHECK(clock.world_time_of(Instant::max()) == Instant::max());
  }
}

TEST_CASE("each start gets a new clock, on which timers are punctual and the wall clock is right") {
  sim::World world(1);
  world.set_clock_drift(sim::kDriftPpmMax);
  sim::start_formed(world, 3, Config::lan());
  std::set<Instant> origins;
  std::set<Duration> counted;
  for (int start = 0; start < 16; ++start) {
    world.restart(1);
    const Instant origin = world.now_of(1);
    CHECK(origins.insert(origin).second);
    world.run_for(10s);
    counted.insert(world.now_of(1) - origin);
    const NodeParts& state = sim::look_into(world, 1);
    CHECK(state.counters.gaps == 0);
    const Duration since_last_call = world.now() - world.clock(1).world_time_of(state.now);
    CHECK(std::chrono::abs(world.wall_of(1) - state.wall_now() - since_last_call) <= 1ms);
    CHECK(world.all_alive());
  }
  CHECK(*origins.begin() < Instant{50ms});
  CHECK(*origins.rbegin() > Instant{24h});
  CHECK(*counted.begin() == 9100ms);
  CHECK(*counted.rbegin() == 10900ms);
}
