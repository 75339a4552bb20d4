#include "base/rate_limiter.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {
Instant after(Duration d) { return Instant{d}; }
}  // namespace

TEST_CASE("ten lines a key in ten seconds, then one that counts the rest") {
  RateLimiter limiter(RateLimiter::kLogLines);
  for (int i = 0; i < 10; ++i) CHECK(limiter.admit("dead", after(i * 100ms)));
  CHECK(!limiter.next_due());
  for (int i = 0; i < 7; ++i) CHECK(!limiter.admit("dead", after(2s)));
  REQUIRE(limiter.next_due());
  CHECK(*limiter.next_due() == after(10s));
  CHECK(limiter.collect(after(9999ms)).empty());
  const auto told = limiter.collect(after(10s));
  REQUIRE(told.size() == 1);
  CHECK(told[0].key == "dead");
  CHECK(told[0].suppressed == 7);
  CHECK(limiter.collect(after(10s)).empty());
  CHECK(!limiter.next_due());
}

TEST_CASE("keys do not share windows, and a window begins with its first line") {
  RateLimiter limiter(RateLimiter::kLogLines);
  for (int i = 0; i < 10; ++i) CHECK(limiter.admit("a", after(0s)));
  CHECK(!limiter.admit("a", after(5s)));
  for (int i = 0; i < 10; ++i) CHECK(limiter.admit("b", after(5s)));
  CHECK(!limiter.admit("b", after(14s)));
  CHECK(limiter.admit("a", after(14s)));     // a's window ended after 10 s
  CHECK(*limiter.next_due() == after(10s));  // and its count is still to be told
  const auto told = limiter.collect(after(15s));
  REQUIRE(told.size() == 2);
  CHECK(told[0].key == "a");
  CHECK(told[0].suppressed == 1);
  CHECK(told[1].key == "b");
  CHECK(told[1].suppressed == 1);
}

TEST_CASE("counts of a key that was not collected in time are kept") {
  RateLimiter limiter(RateLimiter::kLogLines);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 12; ++i) limiter.admit("a", after(round * 20s));
  }
  const auto told = limiter.collect(after(100s));
  REQUIRE(told.size() == 3);
  for (const auto& window : told) CHECK(window.suppressed == 2);
}

TEST_CASE("the number of keys is bounded: further ones share a window") {
  RateLimiter limiter(RateLimiter::kLogLines);
  int admitted = 0;
  for (int i = 0; i < 1000; ++i) admitted += limiter.admit("key " + std::to_string(i), after(1s)) ? 1 : 0;
  CHECK(admitted == 63 + 10);
  const auto told = limiter.collect(after(11s));
  REQUIRE(told.size() == 1);
  CHECK(told[0].key == "other");
  CHECK(limiter.admit("key 999", after(12s)));
}

TEST_CASE("a note is said once in five minutes") {
  RateLimiter limiter(RateLimiter::kNotes);
  const Instant start{};
  CHECK(limiter.admit("a", start));
  CHECK_FALSE(limiter.admit("a", start + 299s));
  CHECK(limiter.admit("b", start + 299s));
  CHECK(limiter.admit("a", start + 300s));
  CHECK_FALSE(limiter.admit("b", start + 300s));
  // Bounded: the one noted longest ago is forgotten.
  for (int i = 0; i < 32; ++i) CHECK(limiter.admit(std::to_string(i), start + 301s));
  CHECK_FALSE(limiter.admit("31", start + 301s));
  CHECK(limiter.admit("b", start + 301s));
}
