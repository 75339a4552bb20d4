// The smaller side of a partition. Its relays are silent too, so local health slows its probe cycle.
#include "support/labs/support.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

// tests/e2e/membership/detector.py derives this bound, and waits for it with real agents.
TEST_CASE("two members that are cut off from three suspect all three within 50 periods") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    sim::World world(seed);
    test::start_cluster(world, 5);
    REQUIRE(world.run_until([&] { return world.all_alive(); }, 10s));
    world.run_for(1s + seed * 50ms);  // probes of a process this young wait four times as long
    world.set_reachable([](std::size_t a, std::size_t b) { return (a < 3) == (b < 3); });
    const auto suspects_all = [&] {
      for (std::size_t subject = 0; subject < 3; ++subject) {
        for (std::size_t reader = 3; reader < 5; ++reader) {
          if (world.state_of(subject, reader) == MemberState::alive) return false;
        }
      }
      return true;
    };
    CHECK(world.run_until(suspects_all, 50s));
  }
}

}  // namespace
}  // namespace quorumor
