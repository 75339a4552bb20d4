#include "agent/serf/members.h"

#include <doctest/doctest.h>

using namespace quorumor;
using namespace quorumor::serf;

TEST_CASE("a name stands for its live member, or else for its newest process") {
  const std::vector<Endpoint> endpoints{Endpoint::v4(192, 0, 2, 1, 7947)};
  MemberList list;
  const auto add = [&](std::uint64_t generation, MemberState state, bool is_met, bool is_failed) {
    MemberView view;
    view.name = "n1";
    view.endpoints = &endpoints;
    view.at.generation = Generation{generation};
    view.state = state;
    view.met = is_met;
    view.failed = is_failed;
    add_member(list, view, false);
    return std::string(list.at("n1").status);
  };
  CHECK(add(2, MemberState::alive, false, false) == "none");
  CHECK(add(3, MemberState::alive, true, true) == "failed");
  CHECK(add(4, MemberState::evicted, true, true) == "left");
  CHECK(add(1, MemberState::dead, true, true) == "left");
  CHECK(add(1, MemberState::suspect, true, false) == "alive");
  CHECK(add(5, MemberState::dead, true, true) == "alive");
}

TEST_CASE("a query's patterns select the members that Serf would ask") {
  const MemberList members{{"a", {.tags = {{"role", "web"}}}},
                           {"b", {.tags = {{"role", "webcache"}}}},
                           {"c", {.tags = {{"role", "db"}}}},
                           {"d", {}}};
  const auto select = [&](const char* expression, std::vector<std::string> names = {}) {
    return select_members(members, std::move(names), {{"role", Pattern::compile(expression).value()}});
  };
  CHECK(select("(?i)WEB") == Selection{{}, {{"role", {"web", "webcache"}}}});
  CHECK(select("web", {"b", "c"}) == Selection{{"b", "c"}, {{"role", {"webcache"}}}});
  CHECK(select("^(db)?$") == Selection{{"c", "d"}, {}});
  CHECK(select(".*") == Selection{});
  const Selection nobody = select("mail");
  CHECK(nobody.tags.at("role").empty());
}

TEST_CASE("a query keeps a filter that all listed members match") {
  const MemberList members{{"a", {.tags = {{"role", "web"}}}}, {"b", {.tags = {{"role", "web"}}}}};
  CHECK(select_members(members, {}, {{"role", Pattern::compile("web").value()}}) == Selection{{}, {{"role", {"web"}}}});
  CHECK(select_members(members, {"a", "b"}, {{"role", Pattern::compile(".*").value()}}) == Selection{{"a", "b"}, {}});
}

TEST_CASE("an expression is bounded") {
  CHECK_FALSE(Pattern::compile("(").has_value());
  CHECK(Pattern::compile(std::string(16384, 'a')).has_value());
  CHECK_FALSE(Pattern::compile(std::string(16385, 'a')).has_value());
  CHECK_FALSE(Pattern::compile("(\\pL{30}){30}").has_value());
  CHECK_FALSE(Pattern::compile("^(a+)+$").value().matches(std::string(500, 'a') + "b"));
}
