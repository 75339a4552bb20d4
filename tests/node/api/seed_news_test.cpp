#include "node/api/seed_news.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

Event at(std::uint16_t port, Event::Kind kind, Refusal refusal = Refusal::malformed) {
  Event e;
  e.kind = kind;
  e.endpoint = Endpoint::v4(10, 0, 0, 1, port);
  e.refusal = refusal;
  return e;
}

}  // namespace

TEST_CASE("only what an address did not do the last time is news") {
  using Kind = Event::Kind;
  SeedNews all;
  const auto is_news = [&all](const Event& event) { return all.is_news(event, {}, "why"); };
  CHECK(is_news(at(1, Kind::join_failed)));
  CHECK_FALSE(is_news(at(1, Kind::join_failed)));
  CHECK(is_news(at(2, Kind::join_failed)));
  CHECK(is_news(at(1, Kind::join_refused, Refusal::busy)));
  CHECK_FALSE(is_news(at(1, Kind::join_refused, Refusal::busy)));
  CHECK(is_news(at(1, Kind::join_refused, Refusal::expired)));
  CHECK(is_news(at(1, Kind::seed_refused, Refusal::expired)));  // the other way round
  CHECK(is_news(at(1, Kind::join_failed)));
}

TEST_CASE("ever new addresses take no more room: the first is forgotten, and is news again") {
  SeedNews all;
  const auto is_news = [&all](const Event& event) { return all.is_news(event, {}, "why"); };
  for (std::uint16_t port = 1; port <= SeedNews::kEndpointsMax; ++port) {
    CHECK(is_news(at(port, Event::Kind::join_failed)));
  }
  CHECK(is_news(at(1000, Event::Kind::join_failed)));
  CHECK_FALSE(is_news(at(1000, Event::Kind::join_failed)));
  CHECK(is_news(at(1, Event::Kind::join_failed)));
}

TEST_CASE("each seed as it was given: who is there now, or how it failed last") {
  SeedNews news;
  const Endpoint first = Endpoint::v4(10, 0, 0, 1, 1), second = Endpoint::v4(10, 0, 0, 1, 2);
  news.is_news(at(1, Event::Kind::join_failed), wall_from_seconds(5), "silent");
  news.is_news(at(2, Event::Kind::join_failed), wall_from_seconds(6), "silent too");
  const std::vector<SeedResolver::View> names = {{"a:2", {second}, {}, {}},
                                                 {"b:2", {second}, "cannot resolve 'b'", wall_from_seconds(9)}};
  const auto out = news.status({"10.0.0.1:1", "a:2", "b:2", "c:3"}, names, {{first, {"n1"}}});
  REQUIRE(out.size() == 4);
  CHECK(out[0].member == "n1");
  CHECK(out[1].member.empty());
  CHECK(out[1].failure == "silent too");
  CHECK(out[1].failed_at == wall_from_seconds(6));
  CHECK(out[2].failure == "cannot resolve 'b'");
  CHECK(out[3].failure.empty());
}

TEST_CASE("a name that resolves to this node and to another member stands for the other, in either order") {
  const Endpoint own = Endpoint::v4(10, 0, 0, 1, 1), other = Endpoint::v4(10, 0, 0, 2, 1);
  const std::vector<SeedResolver::View> names = {{"a:1", {own, other}, {}, {}},
                                                 {"b:1", {other, own}, {}, {}},
                                                 {"c:1", {own}, {}, {}}};
  const auto out = SeedNews{}.status({"a:1", "b:1", "c:1"}, names, {{own, {"me", true}}, {other, {"n2"}}});
  for (const SeedStatus& seed : out) {
    CAPTURE(seed.address);
    CHECK(seed.is_self == (seed.address == "c:1"));
    CHECK(seed.member == (seed.is_self ? "me" : "n2"));
  }
}

TEST_CASE("a name is pending until each of its addresses has a result, and again when an operator gives it again") {
  const Endpoint own = Endpoint::v4(10, 0, 0, 1, 3);
  const std::vector<SeedResolver::View> names = {{"a:1", {at(1, {}).endpoint, at(2, {}).endpoint, own}, {}, {}}};
  SeedNews news;
  const auto status = [&] { return news.status({"a:1"}, names, {{own, {"me", true}}}).front(); };
  for (std::uint16_t port = 1; port <= 2; ++port) {
    CHECK(status().pending == 3U - port);
    CHECK(status().member.empty());
    news.is_news(at(port, Event::Kind::join_failed), wall_from_seconds(port), "silent");
  }
  CHECK(status().pending == 0);
  CHECK(status().failure == "silent");
  news.forget("a:1", names);
  CHECK(status().pending == 2);
  CHECK(status().failure.empty());
}
