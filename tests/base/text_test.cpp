#include "base/text.h"

#include <doctest/doctest.h>

#include <cstdint>

using namespace quorumor;

TEST_CASE("an unsigned number is only digits, and fits its type") {
  CHECK(parse_unsigned<std::uint16_t>("65535") == 65535);
  CHECK(parse_unsigned<std::uint16_t>("007") == 7);
  for (const char* bad : {"", "65536", "-1", "+1", " 1", "1 ", "0x1"}) CHECK_FALSE(parse_unsigned<std::uint16_t>(bad));
}

TEST_CASE("one_line replaces control characters and keeps UTF-8") {
  CHECK(one_line("a\nb\x1b\x7f\xc3\xa4") == "a?b??\xc3\xa4");
}
