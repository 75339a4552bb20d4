#include "base/gcra.h"

#include <doctest/doctest.h>

#include <vector>

#include "crypto/helpers.h"
#include "model/dripping_bucket.h"

namespace quorumor {
namespace {

using test::DrippingBucket;

struct Use {
  Instant at;
  std::uint32_t units;
};

// Requests that come in bursts, at once, and after silences.
std::vector<Use> uses(Rng& rng, std::uint32_t burst, Duration period) {
  std::vector<Use> out;
  Instant now{Duration{static_cast<Duration::rep>(rng.below(1'000'000))}};
  for (int i = 0; i < 300; ++i) {
    const auto most = static_cast<std::uint64_t>(period.count());
    if (rng.below(3) != 0)
      now += Duration{static_cast<Duration::rep>(rng.below(rng.below(8) == 0 ? most * 8 : most / 2 + 1))};
    out.push_back({now, static_cast<std::uint32_t>(1 + rng.below(burst + burst / 4 + 1))});
  }
  return out;
}

TEST_CASE("gcra: allows what a dripping bucket allows, to the nanosecond") {
  auto rng = test::test_rng("gcra whole");
  int allowed = 0, refused = 0;
  for (int run = 0; run < 200; ++run) {
    // A period that the units divide: nothing is rounded.
    const auto units = static_cast<std::uint32_t>(1 + rng.below(50));
    const Duration period = units * Duration{static_cast<Duration::rep>(1 + rng.below(1'000'000))};
    const auto burst = static_cast<std::uint32_t>(1 + rng.below(20));
    const Rate rate(units, period, burst);
    Gcra bucket;
    DrippingBucket naive(units, period, burst);
    for (const Use& use : uses(rng, burst, period)) {
      const bool expected = naive.take(use.at, use.units);
      REQUIRE(bucket.allows(use.at, rate, use.units) == expected);
      REQUIRE(bucket.take(use.at, rate, use.units) == expected);
      ++(expected ? allowed : refused);
    }
  }
  CHECK(allowed > 10'000);
  CHECK(refused > 10'000);
}

TEST_CASE("gcra: where a use does not divide the period it rounds against the user, by a nanosecond a use") {
  auto rng = test::test_rng("gcra rounded");
  for (int run = 0; run < 100; ++run) {
    const auto units = static_cast<std::uint32_t>(1 + rng.below(1'000'000));
    const Duration period{static_cast<Duration::rep>(1'000'000 + rng.below(1'000'000'000))};
    const auto burst = static_cast<std::uint32_t>(1 + rng.below(units));
    const Rate rate(units, period, burst);
    Gcra bucket;
    std::vector<Use> taken;
    for (const Use& use : uses(rng, burst, period)) {
      if (bucket.take(use.at, rate, use.units)) taken.push_back(use);
    }
    REQUIRE(taken.size() > 5);
    // In no span is more used than a burst and what came back.
    for (std::size_t first = 0; first < taken.size(); ++first) {
      __int128 used = 0;
      for (std::size_t last = first; last < taken.size(); ++last) {
        used += taken[last].units;
        const __int128 span = (taken[last].at - taken[first].at).count();
        REQUIRE((used - burst) * period.count() <= span * units);
      }
    }
    const Instant later = taken.back().at + rate.time_of(burst) + 300ns;
    CHECK(bucket.take(later, rate, burst));  // and all of it comes back
  }
}

TEST_CASE("gcra: ready_at is the first nanosecond at which the use is allowed") {
  constexpr Rate kThree(1, 100ms, 3);
  Gcra bucket;
  const Instant start{1s};
  CHECK(bucket.take(start, kThree, 3));
  CHECK(bucket.ready_at(kThree) == start + 100ms);
  CHECK(bucket.ready_at(kThree, 3) == start + 300ms);
  CHECK_FALSE(bucket.allows(start + 300ms - 1ns, kThree, 3));
  CHECK(bucket.allows(start + 300ms, kThree, 3));
  CHECK_FALSE(bucket.allows(start + 24h, kThree, 4));  // more than a burst never is
}

TEST_CASE(
    "gcra: a clock that stands still refills nothing, one that goes back costs a burst, one that jumps gives one") {
  constexpr Rate kTwo(1, 1s, 2);
  Gcra bucket;
  const Instant start{1000h};
  CHECK(bucket.take(start, kTwo, 2));
  for (int i = 0; i < 5; ++i) CHECK_FALSE(bucket.take(start, kTwo));

  const Instant back = start - 900h;
  CHECK_FALSE(bucket.take(back, kTwo));
  CHECK(bucket.ready_at(kTwo) == back + 1s);
  CHECK(bucket.take(back + 1s, kTwo));

  const Instant ahead = start + 900h;
  CHECK(bucket.take(ahead, kTwo, 2));
  CHECK_FALSE(bucket.take(ahead, kTwo));
}

TEST_CASE("gcra: the largest rates and bursts do not overflow") {
  constexpr Rate kLargest(0xffffffff, 24h, 0xffffffff);
  CHECK(kLargest.time_of(0xffffffff) == 24h);
  CHECK(kLargest.time_of(0xfffffffe) < 24h);
  constexpr Rate kSlow(1, 24h, 99);
  CHECK(kSlow.time_of(99) == 99 * 24h);
  Gcra bucket;
  CHECK(bucket.take(Instant{}, kLargest, 0xffffffff));
  CHECK_FALSE(bucket.take(Instant{}, kLargest));
}

}  // namespace
}  // namespace quorumor
