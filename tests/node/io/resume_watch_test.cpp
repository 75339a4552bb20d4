#include "node/core/resume_watch.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a process goes on as it was while its clocks go on together, however long it stands still") {
  ResumeWatch watch;
  const WallTime wall = wall_from_seconds(1'700'000'000);
  CHECK_FALSE(watch.look(Instant{10s}, wall));
  CHECK_FALSE(watch.look(Instant{11s}, wall + 1s));
  CHECK_FALSE(watch.look(Instant{3611s}, wall + 3601s));
  CHECK_FALSE(watch.look(Instant{3612s}, wall + 3602s + 1900ms));  // a correction
}

TEST_CASE("a clock that is slewed as fast as clocks are means a new process, too; a usual correction does not") {
  const auto noticed = [](std::chrono::milliseconds each_second) {
    ResumeWatch watch;
    int count = 0;
    for (int s = 0; s < 300; ++s) {
      count += watch.look(Instant{10s} + s * 1s, wall_from_seconds(1'700'000'000) + s * (1s + each_second)) ? 1 : 0;
    }
    return count;
  };
  CHECK(noticed(std::chrono::milliseconds{83}) > 0);
  CHECK(noticed(std::chrono::milliseconds{1}) == 0);
}

TEST_CASE("a wall clock that has jumped against the monotonic one means a new process, once") {
  for (const Duration jump : {Duration{2s}, Duration{24h}, Duration{-2s}, Duration{-24h}}) {
    ResumeWatch watch;
    const WallTime wall = wall_from_seconds(1'700'000'000);
    const auto step = std::chrono::duration_cast<std::chrono::milliseconds>(jump);
    CHECK_FALSE(watch.look(Instant{10s}, wall));
    CHECK(watch.look(Instant{10s}, wall + step));
    CHECK_FALSE(watch.look(Instant{11s}, wall + step + 1s));
  }
}
