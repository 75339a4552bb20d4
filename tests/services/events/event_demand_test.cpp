#include "services/events/event_demand.h"

#include <doctest/doctest.h>

namespace quorumor {
namespace {

TEST_CASE("a refusal names the lowest event rate that admits the sender") {
  struct Row {
    std::size_t members;
    std::uint32_t event_rate, attempts;
    Duration pause;
    const char* limit;
    std::uint32_t steady, once;  // the orders that are named; 0: none
  };
  constexpr Row kRows[] = {
      {10, 40, 51, 1ms, "50 at once and 4 a second;", 0, 200},
      {10, 40, 300, 1ms, "50 at once and 4 a second;", 0, 1000},
      {10, 40, 53, 10ms, "50 at once and 4 a second;", 1000, 200},
      {100, 40, 90, 1s, "50 at once and 0.4 a second;", 200, 0},
      {1000, 40, 60, 100ms, "50 at once and 0.08 a second;", 0, 200},
      {3, 200, 500, 10ms, "250 at once and 40 a second;", 1000, 0},
      {10, 2000, 3000, 1ms, "2500 at once and 200 a second;", 0, 0},
  };
  for (const Row& row : kRows) {
    EventDemand demand;
    Instant now{};
    demand.on_attempt(now, true);
    now += 1h;
    for (std::uint32_t i = 0; i < row.attempts; ++i) demand.on_attempt(now += row.pause, i == 0);
    const std::string text = demand.refusal(now, {1s, row.members, row.event_rate});
    const auto order_after = [&](const std::string& words) {
      const std::string start = words + ", use `quorumor authority enable event-rate-";
      const std::size_t at = text.find(start);
      return at == std::string::npos ? 0 : std::stoul(text.substr(at + start.size()));
    };
    CAPTURE(text);
    CHECK(text.find(row.limit) != std::string::npos);
    CHECK(order_after("pace") == row.steady);
    CHECK(order_after("burst of this size") == row.once);
  }
}

}  // namespace
}  // namespace quorumor
