#include "node/io/store/host_port.h"

#include "helpers.h"

using namespace quorumor;
using test::message_of;

TEST_CASE("HOST:PORT") {
  struct Case {
    const char* text;
    const char* host;
    std::uint16_t port;
    bool numeric;
  };
  const Case cases[] = {
      {"127.0.0.1:7947", "127.0.0.1", 7947, true},
      {"[::1]:0", "::1", 0, true},
      {"example.org:65535", "example.org", 65535, false},
      {"a_b.example.:4", "a_b.example.", 4, false},
  };
  for (const Case& c : cases) {
    CAPTURE(c.text);
    const auto parsed = parse_host_port(c.text, "--join");
    REQUIRE_MESSAGE(parsed.has_value(), message_of(parsed));
    CHECK(parsed.value().host == c.host);
    CHECK(parsed.value().port == c.port);
    CHECK(is_numeric(parsed.value()) == c.numeric);
    CHECK(parsed.value().to_string() == c.text);
  }
  for (const char* text : {"", ":", "x", "x:", ":1", "::1", "a:b:1", "[::1:7", "x:1 ", "x: 1", "x:65536", "x:+1"}) {
    CAPTURE(text);
    test::check_message(message_of(parse_host_port(text, "--join")), {"--join", text});
  }
}

TEST_CASE("a service's name has no port, and only a resolver of SRV records knows its hosts") {
  const auto service = parse_host_port("_quorumor._udp.example.org", "--join", std::uint16_t{7947});
  REQUIRE(service.has_value());
  CHECK(service.value().is_service());
  CHECK(service.value().to_string() == "_quorumor._udp.example.org");
  CHECK_FALSE(is_numeric(service.value()));
  CHECK_FALSE(resolve(service.value()).has_value());
  const auto host = parse_host_port("_a.example.org:0", "--join");
  REQUIRE(host.has_value());
  CHECK_FALSE(host.value().is_service());
  for (const char* text : {"_quorumor._udp.example.org:1", "_quorumor._udp.exam/ple"}) {
    CAPTURE(text);
    test::check_message(message_of(parse_host_port(text, "--join")), {"--join", text});
  }
}

// getaddrinfo reads some of them as an address that nobody meant, and asks for the others for ever.
TEST_CASE("what no host is called is refused, with what is wrong about it") {
  struct Case {
    const char* text;
    const char* says;
  };
  static constexpr Case kCases[] = {
      {"7947", "a port without a host"},
      {"7947:7947", "only a number"},
      {"300.1.1.1:7947", "four numbers from 0 to 255"},
      {"1.2.3", "four numbers from 0 to 255"},
      {"$POD_IP:7947", "a variable"},
      {"127.0.0.1:7946,[::1]:7946", "several addresses in one; give each by itself"},
      {"a,b", "several addresses in one"},
      {"[localhost]:7947", "no IPv6 address is in the brackets"},
      {"a/b:7947", "letters, digits"},
      {"[fe80::1]:7947", "a link-local address"},
      {"[fe80::1%lo]:7947", "a link-local address"},
  };
  for (const Case& c : kCases) {
    CAPTURE(c.text);
    test::check_message(message_of(parse_host_port(c.text, "--bind", std::uint16_t{7947})), {"--bind", c.text, c.says});
  }
}

TEST_CASE("numeric hosts need no resolver; mapped IPv6 is IPv4") {
  const auto v4 = resolve({"192.0.2.1", 5});
  REQUIRE(v4.has_value());
  CHECK(v4.value().front() == Endpoint::v4(192, 0, 2, 1, 5));
  const auto mapped = resolve({"::ffff:192.0.2.1", 5});
  REQUIRE(mapped.has_value());
  CHECK(mapped.value().front() == Endpoint::v4(192, 0, 2, 1, 5));
  const auto v6 = resolve({"2001:db8::1", 5});
  REQUIRE(v6.has_value());
  CHECK(v6.value().front().to_string() == "[2001:db8::1]:5");
}

TEST_CASE("each address once, with the port") {
  const auto found = resolve({"localhost", 9});
  REQUIRE_MESSAGE(found.has_value(), message_of(found));
  for (std::size_t i = 0; i < found.value().size(); ++i) {
    CHECK(found.value()[i].port == 9);
    for (std::size_t j = 0; j < i; ++j) CHECK(found.value()[i] != found.value()[j]);
  }
}
