#include "services/events/operations.h"
#include "services/operations/payload_text.h"
#include "services/operations/request_text.h"

#include <doctest/doctest.h>

#include <boost/json/serialize.hpp>

using namespace quorumor;

TEST_CASE("an order comes back as it was given") {
  using namespace std::string_view_literals;
  for (const std::string_view payload : {"v1.2 \"x\""sv, "\0\xff"sv, ""sv}) {
    const auto [text, encoding] = encode_payload(as_bytes(payload));
    const SendJsonEvent order{.name = "deploy", .payload = text, .payload_encoding = encoding, .ttl_ms = 1500};
    const auto back = parse_valid<SendJsonEvent>({.body = api::json_text(order)});
    REQUIRE(back.has_value());
    CHECK(back.value().event.name == "deploy");
    CHECK(*back.value().event.payload == *make_payload(std::string(payload)));
    CHECK(back.value().event.ttl_ms.value_or(0ms) == 1500ms);
  }
  CHECK(parse_valid<SendJsonEvent>({.body = R"({"name":"e"})"}).value().event.ttl_ms == kEventTtlDefault);
}

TEST_CASE("what is wrong with an order is said in one line") {
  struct Case {
    const char* body;
    const char* needle;
  };
  static constexpr Case kCases[] = {
      {"{", "not JSON"},
      {"[]", "not a JSON object"},
      {"{}", "\"name\" is missing"},
      {R"({"name":7})", "\"name\" must be a string"},
      {R"({"name":"e","payload":7})", "\"payload\" must be a string"},
      {R"({"name":"e","payloads":"x"})", "unknown key"},
      {R"({"name":"e","payload_encoding":"hex"})", "\"text\" or \"base64\""},
      {R"({"name":"e","payload":"Zg=","payload_encoding":"base64"})", "not base64"},
      {R"({"name":"e","ttl_ms":0})", "\"ttl_ms\""},
      {R"({"name":"e","ttl_ms":3600001})", "\"ttl_ms\""},
      {R"({"name":"e","ttl_ms":-1})", "\"ttl_ms\""},
      {R"({"name":"e","ttl_ms":1.5})", "\"ttl_ms\""},
      {R"({"name":"e","ttl_ms":"5"})", "\"ttl_ms\""},
      {R"({"name":"e","ttl_ms":18446744073709551615})", "\"ttl_ms\""},
  };
  for (const Case& c : kCases) {
    CAPTURE(c.body);
    const auto out = parse_valid<SendJsonEvent>({.body = c.body});
    REQUIRE(!out.has_value());
    CHECK(out.error().is_usage());
    CHECK(out.error().message.find(c.needle) != std::string::npos);
    CHECK(out.error().message.find('\n') == std::string::npos);
  }
}
