#include "base/base64.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("base64 as RFC 4648 has it, both ways") {
  struct Case {
    std::string_view bytes, text;
  };
  static constexpr Case kCases[] = {{"", ""},
                                    {"f", "Zg=="},
                                    {"fo", "Zm8="},
                                    {"foo", "Zm9v"},
                                    {"foob", "Zm9vYg=="},
                                    {"fooba", "Zm9vYmE="},
                                    {"foobar", "Zm9vYmFy"},
                                    {"\xff\xef\xbe", "/+++"}};
  for (const Case& c : kCases) {
    CAPTURE(c.text);
    CHECK(encode_base64(as_bytes(c.bytes)) == c.text);
    const auto back = decode_base64(c.text);
    REQUIRE(back.has_value());
    CHECK(as_text(*back) == c.bytes);
  }
  for (const char* bad :
       {"Zg", "Zg=", "Zg===", "====", "Z===", "Zh==", "Zm9=", "Zg==Zg==", "Z g=", "Zm9\n", "-_==", "=Zg="}) {
    CAPTURE(bad);
    CHECK(!decode_base64(bad).has_value());
  }
}

TEST_CASE("base64 and hex accept their alphabets and no other byte") {
  int base64_digits = 0, hex_digits = 0;
  for (int byte = 0; byte < 256; ++byte) {
    const std::string digit(1, static_cast<char>(byte));
    base64_digits += decode_base64("A" + digit + "AA") ? 1 : 0;
    hex_digits += from_hex("0" + digit) ? 1 : 0;
  }
  CHECK(base64_digits == 64);
  CHECK(hex_digits == 22);
}
