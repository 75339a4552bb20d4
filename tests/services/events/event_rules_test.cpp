// Which events reach the application.
#include "services/events/event_rules.h"

#include <doctest/doctest.h>

using namespace quorumor;

TEST_CASE("a name is refused, needs a quorum, or is believed of anybody") {
  using Rule = EventRules::Rule;
  const EventRules rules{{"deploy", "ops.*", "x.secret"}, {"debug*", "ops.noise", "x.*"}};
  struct Case {
    const char* name;
    Rule rule;
  };
  static constexpr Case kCases[] = {
      {"deploy", Rule::quorum},     {"deploy2", Rule::any_member}, {"deplo", Rule::any_member},
      {"ops.", Rule::quorum},       {"ops.restart", Rule::quorum}, {"ops", Rule::any_member},
      {"ops.noise", Rule::refused}, {"debug", Rule::refused},      {"debug-x", Rule::refused},
      {"x.secret", Rule::refused},  {"hello", Rule::any_member},
  };
  for (const Case& c : kCases) {
    CAPTURE(c.name);
    CHECK(rules.rule_of(c.name) == c.rule);
    Delivery event;
    event.kind = Event::Kind::user_event;
    event.topic = c.name;
    CHECK(rules.admits(event) == (c.rule == Rule::any_member));
    event.needs_quorum = true;
    CHECK(rules.admits(event) == (c.rule != Rule::refused));
  }
  CHECK(EventRules{{}, {"*"}}.rule_of("anything") == Rule::refused);
  CHECK(EventRules{}.rule_of("anything") == Rule::any_member);
}

TEST_CASE("a pattern that matches no name is a mistake") {
  for (const char* good : {"*", "deploy", "ops.*", "a*"}) {
    CAPTURE(good);
    CHECK(check_event_pattern(good).has_value());
  }
  for (const char* bad : {"", "ops/x", "a*b", "**", "ops.**", "quorumor.cloned", "quorumor.*", "a b"}) {
    CAPTURE(bad);
    const auto checked = check_event_pattern(bad);
    REQUIRE(!checked.has_value());
    CHECK(checked.error().is_usage());
  }
  CHECK(!check_event_rules({std::vector<std::string>(EventRules::kMost + 1, "a"), {}}).has_value());
}
