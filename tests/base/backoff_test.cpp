#include "base/backoff.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

TEST_CASE("back-off: the pause doubles up to the longest one, and starts again after a reset") {
  constexpr Backoff::Range kRange{200ms, 1s};
  Backoff backoff;
  for (const Duration expected : {200ms, 400ms, 800ms, 1000ms, 1000ms}) CHECK(backoff.next(kRange) == expected);
  backoff.reset();
  CHECK(backoff.pause(kRange) == 200ms);
}

TEST_CASE("back-off: failures at the longest pause do not delay the way back") {
  constexpr Backoff::Range kRange = Backoff::doubling(1s, 2);
  Backoff backoff;
  for (int failure = 0; failure < 1000; ++failure) backoff.grow(kRange);
  for (const Duration expected : {4s, 2s, 1s, 1s}) {
    CHECK(backoff.pause(kRange) == expected);
    backoff.shrink();
  }
}

TEST_CASE("back-off: no count of failures overflows") {
  CHECK(Backoff::after(3).pause({1s, 1h}) == 8s);
  CHECK(Backoff::after(2).pause({1s, 1h, Backoff::Growth::by_half}) == 2250ms);
  for (const std::size_t failures : {34U, 63U, 256U, 100'000U}) CHECK(Backoff::after(failures).pause({1s, 1h}) == 1h);
}

}  // namespace
}  // namespace quorumor
