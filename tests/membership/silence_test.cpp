#include "membership/parts/peers/silence.h"

#include <doctest/doctest.h>

#include <array>
#include <string_view>

using namespace quorumor;

TEST_CASE("silence: the step for each record and state") {
  constexpr auto kAlive = MemberState::alive, kSuspect = MemberState::suspect;
  using enum SilenceStep;
  const auto at = [](int seconds) { return Instant{} + seconds * 1s; };
  constexpr Duration kSuspicionWindow = 10s;
  // Each member first missed a probe at 100 s.
  const auto missed = [&](unsigned misses, int last, bool is_whole = true) {
    return Silence{.misses = misses, .first_miss_at = at(100), .last_miss_at = at(last), .is_whole = is_whole};
  };
  const auto doubted = [&](Silence silence) { return silence.doubted_since = at(100), silence; };
  const auto probed = [](Silence silence) { return silence.probed_at = silence.last_miss_at, silence; };
  const auto refuted = [&](Silence silence) {
    silence.wants_recheck = true;
    silence.recheck_at = at(140);
    return silence;
  };
  struct Row {
    std::string_view what;
    Silence silence;
    MemberState state;
    bool is_failed;
    int now;
    SilenceStep step;
    bool has_address = true;
  };
  const std::array rows{Row{"a new record is checked at once", {}, kAlive, false, 100, check},
                        Row{"one probe in W", missed(2, 121), kAlive, false, 130, wait},
                        Row{"two misses are too few", missed(2, 121), kAlive, false, 131, check},
                        Row{"three misses within 2 W", missed(3, 119), kAlive, false, 128, wait},
                        Row{"three misses over 2 W", missed(3, 120), kAlive, false, 120, failed},
                        Row{"a suspect fails too", missed(3, 120), kSuspect, false, 120, failed},
                        Row{"no stream was free", missed(6, 159, false), kAlive, false, 169, check},
                        Row{"only first probes have missed", missed(3, 120, false), kAlive, false, 121, check},
                        Row{"no stream was free a moment ago", probed(missed(3, 120, false)), kAlive, false, 121, wait},
                        Row{"no stream was free for 6 W", missed(7, 160, false), kAlive, false, 160, failed},
                        Row{"no address to dial", missed(3, 120, false), kAlive, false, 120, failed,
                            /*has_address=*/false},
                        Row{"checks alone change no state", missed(3, 120), kAlive, true, 999, wait},
                        Row{"a doubted member is verified", doubted(missed(3, 120)), kAlive, true, 159, verify},
                        Row{"doubted for 6 W", doubted(missed(3, 120)), kAlive, true, 160, unreachable},
                        Row{"doubted for 6 W with two misses", doubted(missed(2, 110)), kAlive, false, 160, verify},
                        Row{"a suspect's timeout decides", doubted(missed(3, 120)), kSuspect, true, 160, wait},
                        Row{"a refutation soon after the last", refuted(missed(3, 120)), kAlive, true, 139, wait},
                        Row{"a refutation gets a check", refuted(missed(3, 120)), kAlive, true, 140, check},
                        Row{"a dead member", refuted(missed(3, 120)), MemberState::dead, true, 999, wait},
                        Row{"a member that has left", missed(3, 120), MemberState::left, false, 999, wait}};
  for (const Row& row : rows) {
    CAPTURE(row.what);
    CHECK(decide_step(row.silence, {row.state, row.is_failed, row.has_address, at(row.now), kSuspicionWindow}) ==
          row.step);
  }
}
