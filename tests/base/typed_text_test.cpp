#include "base/typed_text.h"

#include <doctest/doctest.h>

using namespace quorumor;
using namespace std::string_view_literals;

TEST_CASE("trimming removes the blanks that pasting adds, and no others") {
  CHECK(trim("\xef\xbb\xbf \t\xc2\xa0x y\xe2\x80\x8b \r\n") == "x y");
  CHECK(trim(" \r\n").empty());
  CHECK(trim("\xc3\xa0") == "\xc3\xa0");  // ends with the same byte as a no-break space
  CHECK(word_from(" WARN\r") == "warn");
}

TEST_CASE("whole numbers are decimal") {
  for (const char* text : {"30", "030", "+30", " 30\r\n", "3_0"}) CHECK(parse_whole_number(text) == 30U);
  CHECK(parse_whole_number("18446744073709551615") == UINT64_MAX);
  for (const char* text : {"", "+", "-1", "_1", "1_", "1__0", "1,000", "1.0", "0x1", "1 0", "18446744073709551616"}) {
    CAPTURE(std::string(text));
    CHECK(!parse_whole_number(text).has_value());
  }
}

TEST_CASE("switches") {
  for (const char* text : {"true", "True", "YES", " on", "1"}) CHECK(parse_switch(text) == true);
  for (const char* text : {"false", "No", "off\n", "0"}) CHECK(parse_switch(text) == false);
  for (const char* text : {"", "2", "maybe"}) CHECK(!parse_switch(text).has_value());
}

TEST_CASE("saved text is read as UTF-8 or UTF-16") {
  CHECK(saved_text("\xef\xbb\xbfx") == "x");
  CHECK(saved_text("\xff\xfex\0\xfc\0\xac\x20\x3d\xd8\x00\xde"sv) == "x\xc3\xbc\xe2\x82\xac\xf0\x9f\x98\x80");
  CHECK(saved_text("\xfe\xff\0x\0\xfc"sv) == "x\xc3\xbc");
  CHECK(!saved_text("p\0r\0e\0s\0e\0t\0 \0=\0"sv).has_value());
  CHECK(!saved_text("\0p\0r\0e\0s\0e\0t\0 \0="sv).has_value());
  for (const auto bad : {"\xff\xfex"sv, "\xff\xfe\x3d\xd8"sv, "\xff\xfe\x00\xde\x00\xde"sv, "\xff\xfe\x3d\xd8x\0"sv}) {
    CHECK(!saved_text(bad).has_value());
  }
  CHECK(!is_utf16("a text of more than sixteen bytes"));
}
