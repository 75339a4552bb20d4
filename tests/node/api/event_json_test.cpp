#include "node/api/json/requests.h"

#include <doctest/doctest.h>

#include <boost/json/serialize.hpp>

using namespace quorumor;

TEST_CASE("an order comes back as it was given") {
  using namespace std::string_view_literals;
  for (const std::string_view payload : {"v1.2 \"x\""sv, "\0\xff"sv, ""sv}) {
    EventOrder order;
    order.name = "deploy";
    order.payload = make_payload(std::string(payload));
    order.ttl = std::chrono::milliseconds{1500};
    const auto back = parse_event(event_order_json(order));
    REQUIRE(back.has_value());
    CHECK(back.value().name == order.name);
    CHECK(*back.value().payload == *order.payload);
    CHECK(back.value().ttl == order.ttl);
  }
  CHECK(parse_event(R"({"name":"e"})").value().ttl == kEventTtlDefault);
}

TEST_CASE("what is wrong with an order is said in one line") {
  struct Case {
    const char* body;
    const char* needle;
  };
  static constexpr Case kCases[] = {
      {"", "not JSON"},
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
    const auto out = parse_event(c.body);
    REQUIRE(!out.has_value());
    CHECK(out.error().usage);
    CHECK(out.error().message.find(c.needle) != std::string::npos);
    CHECK(out.error().message.find('\n') == std::string::npos);
  }
}
