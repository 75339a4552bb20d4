#include "base/duration_text.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("durations as people write them") {
  struct {
    const char* text;
    Duration value;
  } const cases[] = {{"500ms", 500ms},
                     {"1s", 1s},
                     {"2m", 2min},
                     {"1h", 1h},
                     {"0s", 0s},
                     {"007s", 7s},
                     {"999999999ms", 999999999ms},
                     {"1m30s", 90s},
                     {"1.5s", 1500ms},
                     {"24h0m0s", 24h},
                     {"7d", 168h},
                     {"5 s", 5s},
                     {"1H", 1h},
                     {"1H30M", 90min},
                     {" 1s\r\n", 1s},
                     {"+1s", 1s},
                     {".5s", 500ms},
                     {"1h 30min", 90min},
                     {"2 Weeks", 336h},
                     {"1y", 8760h},
                     {"0", 0s},
                     {"2000us", 2ms},
                     {"1.25000000000000s", 1250ms},
                     {"5\xc2\xa0s", 5s},
                     {"010s", 10s},
                     {"0.001s", 1ms}};
  for (const auto& c : cases) {
    CAPTURE(c.text);
    REQUIRE(parse_duration(c.text).has_value());
    CHECK(*parse_duration(c.text) == c.value);
  }
}

TEST_CASE("a text that is no duration is refused with its cause") {
  struct {
    const char* text;
    const char* cause;
  } const cases[] = {{"", "not a duration"},
                     {"s", "not a duration"},
                     {".s", "not a duration"},
                     {"-1s", "not a duration"},
                     {"\xc2\xb5s", "not a duration"},
                     {"1.2.3s", "not a duration"},
                     {"1 s sec", "not a duration"},
                     {"1e3s", "not a duration"},
                     {"1 000ms", "not a duration"},
                     {"5", "without a unit"},
                     {"1m30", "without a unit"},
                     {"1,5s", "comma"},
                     {"6M", "months"},
                     {"1y6M", "months"},
                     {"3 months", "months"},
                     {"1s1m", "out of order"},
                     {"1s1s", "out of order"},
                     {"1us", "multiple of 1ms"},
                     {"0.0000000001s", "multiple of 1ms"},
                     {"999999999h", "too long"},
                     {"99999999999999999999s", "too long"},
                     {"291y100w", "too long"}};
  for (const auto& c : cases) {
    CAPTURE(std::string(c.text));
    CHECK_FALSE(parse_duration(c.text).has_value());
    CHECK(duration_problem(c.text).find(c.cause) != std::string::npos);
  }
  CHECK(parse_duration("1.5ms", 1us) == 1500us);
}

TEST_CASE("the largest unit that says it exactly, and back") {
  struct {
    Duration value;
    const char* text;
  } const cases[] = {{0s, "0s"},   {1ms, "1ms"},   {1500ms, "1500ms"}, {60s, "1m"},    {90s, "90s"},
                     {24h, "24h"}, {61min, "61m"}, {-1s, "-1s"},       {1us, "1000ns"}};
  for (const auto& c : cases) {
    CHECK(to_text(c.value) == c.text);
    if (c.value >= 0s && c.value % 1ms == 0s) CHECK(parse_duration(c.text) == c.value);
  }
}

TEST_CASE("wall times are RFC 3339 in UTC, to the millisecond or to the second") {
  CHECK(to_text_ms(wall_from_millis(0)) == "1970-01-01T00:00:00.000Z");
  CHECK(to_text_ms(wall_from_millis(1'709'208'000'042)) == "2024-02-29T12:00:00.042Z");
  CHECK(to_text_ms(wall_from_millis(253'402'300'799'999)) == "9999-12-31T23:59:59.999Z");
  CHECK(to_text(wall_from_millis(253'402'300'799'999)) == "9999-12-31T23:59:59Z");
}
