#include "base/fair_share.h"

#include <doctest/doctest.h>

#include <vector>

using namespace quorumor;

TEST_CASE("fair share: which place gives way") {
  using Place = FairShare<char>::Place;
  const Instant now{100s};
  const struct {
    const char* what;
    std::vector<Place> places;
    Duration past_of_a, past_of_asker;
    std::uint64_t displaced;  // 0: none
  } cases[] = {
      {"within its turn", {{1, 'a', now - 999ms}}, 0s, 0s, 0},
      {"after its turn", {{1, 'a', now - 1s}}, 0s, 0s, 1},
      {"the older of two", {{1, 'a', now}, {2, 'a', now - 1ms}}, 0s, 0s, 2},
      {"a holder that has reconnected", {{1, 'b', now - 5s}, {2, 'a', now}}, 10s, 0s, 2},
      {"not for a heavy asker", {{1, 'a', now - 10s}}, 0s, 5s, 0},
      {"stalled", {{1, 'a', now - 10s, true}}, 0s, 5s, 1},
      {"stalled, but not for a heavier asker", {{1, 'a', now - 1s, true}}, 0s, 5s, 0},
  };
  for (const auto& c : cases) {
    CAPTURE(c.what);
    FairShare<char> share;
    share.charge(now, 'a', c.past_of_a);
    share.charge(now, 'z', c.past_of_asker);
    CHECK(share.displace(now, 'z', c.places, 1s).value_or(Place{}).id == c.displaced);
    CHECK(share.past_use(now, 'z') == c.past_of_asker + (c.displaced != 0 ? 1s : 0s));
  }
}

TEST_CASE("fair share: use fades, and many light holders do not erase a heavy one") {
  FairShare<std::size_t> share;
  const Instant now{100s};
  share.charge(now, 0, 1h);
  for (std::size_t i = 1; i <= share.kHoldersMax; ++i) share.charge(now, i, 1s);
  CHECK(share.past_use(now, 0) == share.kHoldMax);
  CHECK(share.past_use(now, 1) == 0s);
  CHECK(share.past_use(now + 30s, 0) < share.kHoldMax / 2);
  CHECK(share.past_use(now + 24h, 0) == 0s);
}
