// The rule for rise and fall, addresses, and the [[health_check]] tables. tests/e2e/data/health_checks.py runs real
// checks.
#include "agent/health/check_address.h"
#include "agent/health_check_settings.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

// For runs such as "++-": the status after each, in upper case if it is news.
std::string statuses_after(std::string_view runs, const HealthCheck& check) {
  CheckTally tally;
  std::string out;
  for (const char run : runs) {
    const bool is_news = tally.count(check, run == '+');
    out += tally.is_passing() ? (is_news ? 'P' : 'p') : (is_news ? 'F' : 'f');
  }
  return out;
}

Result<EffectiveSettings, Problems> settings_from(const std::string& text) {
  const auto given = parse_config(text, "f");
  REQUIRE(given.has_value());
  return resolve_settings(given.value(), {});
}

}  // namespace

TEST_CASE("a check fails until it has risen, and only runs in a row count") {
  const HealthCheck check{.rise = 2, .fall = 3};
  CHECK(statuses_after("++--+---+-++", check) == "fPpppppFfffP");
  CHECK(statuses_after("+--++", check) == "fFffP");
  CHECK(statuses_after("+-+", {.rise = 1, .fall = 1}) == "PFP");
}

TEST_CASE("a new check runs quickly until its first failure or rise") {
  const HealthCheck check{.interval = 10s};
  for (const bool has_passed : {true, false}) {
    CheckTally tally;
    tally.count(check, true);
    CHECK(tally.pause(check) == CheckTally::kStartInterval);
    tally.count(check, has_passed);
    CHECK(tally.pause(check) == check.interval);
  }
}

TEST_CASE("a URL gives a server, a Host header and a path, and cannot add to the request") {
  const auto parts = [](const std::string& url) {
    const auto parsed = parse_http_check(url);
    if (!parsed) return std::string("refused");
    return parsed.value().server.to_string() + " " + parsed.value().host_header + " " + parsed.value().path;
  };
  CHECK(parts("http://localhost") == "localhost:80 localhost /");
  CHECK(parts("http://[::1]:8080/a/b?c=d") == "[::1]:8080 [::1]:8080 /a/b?c=d");
  CHECK(parts("http://127.0.0.1?x") == "127.0.0.1:80 127.0.0.1 /?x");
  for (const char* url : {"", "http://", "http:///a", "https://a", "a:80", "http://a:0", "http://u:p@a", "http://a/ b",
                          "http://a/\r\nX: y", "http://_a._udp.b"}) {
    CAPTURE(url);
    CHECK(parts(url) == "refused");
  }
}

TEST_CASE("checks read back from their text, and belong to the first pool") {
  const std::string text =
      "[[health_check]]\nname = 'web'\nhttp = 'http://127.0.0.1/'\ninterval = '5s'\ntimeout = '1s'\nrise = 4\nfall = "
      "1\n"
      "[[health_check]]\nname = 'db'\ntcp = 'localhost:5432'\n[[health_check]]\nname = 'open'\nshell = 'true'\n";
  const std::vector<HealthCheck> checks{{"web", {.http = "http://127.0.0.1/"}, 5s, 1s, 4, 1},
                                        {"db", {.tcp = "localhost:5432"}},
                                        {"open", {.command = {"/bin/sh", "-c", "true"}}}};
  CHECK(settings_from(text).value().settings.health_checks == checks);
  CHECK(settings_from(health_checks_text(checks)).value().settings.health_checks == checks);
  const auto pools = settings_from(text + "[[pool]]\nname = 'a'\n[[pool]]\nname = 'b'\ndir = 'b'\nbind = '0.0.0.0:1'");
  CHECK(pools.value().settings.pools.at(0).health_checks == checks);
  CHECK(pools.value().settings.pools.at(1).health_checks.empty());
}

TEST_CASE("each mistake in a check gets one line") {
  std::string too_many;
  for (int i = 0; i < 17; ++i) too_many += "name = 'c" + std::to_string(i) + "'\nshell = 'x'\n[[health_check]]\n";
  const std::pair<std::string, const char*> cases[] = {{"", "lacks a name"},
                                                       {"name = 'a'", "lacks command, shell, tcp or http"},
                                                       {"name = 'a b'", "f:2:8: health_check.name: takes 1 to 32"},
                                                       {"name = 'a'\nshell = 'x'\n[[health_check]]\nname = 'a'",
                                                        "there is a check 'a' already"},
                                                       {"shell = 'x'\ntcp = 'a:1'", "only one of"},
                                                       {"tcp = 80", "an address in quotes"},
                                                       {"tcp = 'localhost'", "the port is missing"},
                                                       {"http = 'https://a'", "curl"},
                                                       {"command = 'test -e x'", "there is no program"},
                                                       {"interval = '99ms'", "from 100ms to 1h"},
                                                       {"timeout = 2", "from 100ms to 1h"},
                                                       {"rise = 0", "from 1 to 100"},
                                                       {"fall = 101", "from 1 to 100"},
                                                       {"intervall = '1s'", "did you mean 'interval'?"},
                                                       {too_many, "16 at most"}};
  for (const auto& one : cases) {
    CAPTURE(one.first);
    const auto read = settings_from("[[health_check]]\n" + one.first);
    REQUIRE_FALSE(read.has_value());
    REQUIRE(read.error().size() == 1);
    CHECK_MESSAGE(read.error().front().find(one.second) != std::string::npos, read.error().front());
  }
}
