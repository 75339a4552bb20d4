#include "services/events/event_demand.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

TEST_CASE("a refusal names the lowest event rate that admits the sender") {
  struct Row {
    std::size_t members;
    std::uint32_t event_rate, attempts;
    Duration pause;
    const char* expected;
  };
  constexpr Row kRows[] = {
      {10, 40, 51, 1ms,
       "50 at once and 4 a second; `quorumor authority enable event-rate-200` allows 250 at once and 20 a second, "
       "which"},
      {10, 40, 300, 1ms, "event-rate-1000` allows 1250 at once and 100 a second, which"},
      {10, 40, 58, 33ms, "event-rate-1000` allows 1250 at once and 100 a second, which"},
      {100, 40, 90, 1s,
       "0.4 a second; `quorumor authority enable event-rate-200` allows 250 at once and 2 a second, which"},
      {1000, 40, 60, 100ms,
       "0.08 a second; `quorumor authority enable event-rate-2000` allows 2500 at once and 4 a second; this sender "
       "needs more"},
      {3, 200, 300, 10ms, "40 a second; `quorumor authority enable event-rate-1000`"},
      {10, 2000, 3000, 1ms, "200 a second; that is the highest event rate"},
  };
  for (const Row& row : kRows) {
    EventDemand demand;
    Instant now{};
    demand.on_attempt(now, true);
    now += 1h;
    for (std::uint32_t i = 0; i < row.attempts; ++i) demand.on_attempt(now += row.pause, i == 0);
    const std::string text = demand.refusal(now, {1s, row.members, row.event_rate});
    CHECK_MESSAGE(text.find(row.expected) != std::string::npos, text);
  }
}

}  // namespace
}  // namespace quorumor
