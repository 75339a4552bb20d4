// News of a member's state also goes to the member with the next higher id, so it misses nobody.
#include "sim/world/formed.h"
#include "support/labs/support.h"

using namespace quorumor;
using namespace quorumor::test;

TEST_CASE("successor: each of 30 leaves among 100 members reaches everybody within a second") {
  sim::World world(65);
  start_formed(world, 100, Config::lan());
  world.run_for(2s);
  for (std::size_t leaver = 99; leaver >= 70; --leaver) {
    CAPTURE(leaver);
    world.leave(leaver);
    world.run_for(1s);
    CHECK(world.all_see(MemberState::left, leaver));
    world.crash(leaver);
    world.run_for(2s);
  }
}
