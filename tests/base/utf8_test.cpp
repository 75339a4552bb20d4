#include "base/utf8.h"

#include <doctest/doctest.h>

#include <iterator>

using namespace quorumor;

TEST_CASE("valid_utf8 replaces only the bytes that are not part of a character") {
  CHECK(valid_utf8("a\x01\xc3\xa9\xc2\x85\xf0\x9f\x98\x80") == "a\x01\xc3\xa9\xc2\x85\xf0\x9f\x98\x80");
  CHECK(valid_utf8("\xa9x\xff") == "?x?");
  CHECK(valid_utf8("\"\xe2\x82\"") == "\"??\"");
  CHECK(valid_utf8("\xed\xa0\x80 \xc0\xaf \xf4\x90\x80\x80 \xc3") == "??? ?? ???? ?");
}

TEST_CASE("a cut at a byte count splits no character") {
  const std::string_view text = "a\xf0\x9f\x98\x80z";
  for (std::size_t bytes = 1; bytes < 5; ++bytes) {
    CHECK(utf8_start(text, bytes) == "a");
    CHECK(utf8_end(text, bytes) == "z");
  }
  CHECK(utf8_start(text, 5) == text.substr(0, 5));
  CHECK(utf8_end(text, 5) == text.substr(1));
  CHECK(utf8_start(text, 6) == text);
  CHECK(utf8_end("\x80\x80\x80\x80\x80\x80", 5).size() == 2);
}

TEST_CASE("printable UTF-8: what a JSON reader and a person can both take") {
  struct Case {
    std::string_view text;
    bool printable;
  };
  using namespace std::string_view_literals;
  static constexpr Case kCases[] = {
      {""sv, true},
      {"plain text, tab\t and newline\n"sv, true},
      {"\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80"sv, true},  // 2, 3 and 4 bytes
      {"\0"sv, false},
      {"\x1b[2J"sv, false},
      {"\r"sv, false},
      {"\x7f"sv, false},
      {"\xc2\x85"sv, false},          // C1
      {"\xc2\xa0"sv, true},           // the first after C1
      {"\xc0\xaf"sv, false},          // overlong
      {"\xe0\x80\xaf"sv, false},      //
      {"\xf0\x80\x80\xaf"sv, false},  //
      {"\xed\xa0\x80"sv, false},      // a surrogate
      {"\xed\x9f\xbf"sv, true},       // the last before them
      {"\xee\x80\x80"sv, true},       // the first after
      {"\xf4\x8f\xbf\xbf"sv, true},   // the last of all
      {"\xf4\x90\x80\x80"sv, false},
      {"\xf8\x88\x80\x80\x80"sv, false},
      {"\x80"sv, false},      // nothing began
      {"\xc3"sv, false},      // nothing follows
      {"\xe2\x82"sv, false},  //
      {"\xc3x"sv, false},     // another follows
      {"\xff"sv, false},
  };
  for (std::size_t i = 0; i < std::size(kCases); ++i) {
    CAPTURE(i);
    CHECK(is_printable_utf8(kCases[i].text) == kCases[i].printable);
  }
}
