// Declarations that cannot be in one program, and the line that says so.
#include "node/core/services.h"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <utility>

namespace quorumor {

TEST_CASE("services: the declared ones do not clash") { CHECK(find_clash(declared_services()) == ""); }

TEST_CASE("services: a shared number or name is reported with both services") {
  static constexpr RumorKind kRumors[] = {RumorKind{70}};
  static constexpr MessageRule kMessages[] = {{MessageKind{70}}};
  static constexpr Budget kBudgets[] = {{"waves", nullptr}};
  static constexpr ServiceCounter kCounters[] = {{"waves", ""}};
  static constexpr ConfigKey kSettings[] = {{"waves", 1s, 0s, 1h, ""}};
  static const ServiceInterface kRoute{.routes = {{.info = {.path = "/v1/waves"}}}};
  static const ServiceInterface kNotice{.notices = {{Event::Kind{70}, "waves", ""}}};
  const std::pair<ServiceDeclaration, std::string> cases[] = {
      {{.name = "a", .rumors = kRumors}, "rumor kind 70"},
      {{.name = "a", .messages = kMessages}, "message kind 70"},
      {{.name = "a", .stream_channel = 70}, "stream channel 70"},
      {{.name = "a", .budgets = kBudgets}, "budget `waves`"},
      {{.name = "a", .counters = kCounters}, "counter `waves`"},
      {{.name = "a", .settings = kSettings}, "setting `waves`"},
      {{.name = "a", .file = StoredFile{"waves", 1}}, "file `waves`"},
      {{.name = "a", .interface = []() -> const ServiceInterface& { return kRoute; }}, "route `/v1/waves`"},
      {{.name = "a", .interface = []() -> const ServiceInterface& { return kNotice; }}, "notice kind 70"}};
  for (const auto& one : cases) {
    for (const auto& other : cases) {
      ServiceDeclaration second = other.first;
      second.name = "b";
      const std::string line = "service `a` and service `b` both declare " + one.second + "; change one";
      CHECK(find_clash(std::array<const ServiceDeclaration*, 2>{&one.first, &second}) == (&one == &other ? line : ""));
    }
  }
}

TEST_CASE("services: budgets keep their released order") {
  std::string names;
  for (const Budget& budget : declared_budgets()) names += std::string(budget.name) + " ";
  CHECK(
      names.starts_with("frames pings hints relays wants keys news forgeries syncs claims refutations accusations "
                        "events answers grafts messages state views "));
}

TEST_CASE("services: a name of the core is taken") {
  static constexpr ServiceCounter kCounters[] = {{"conflicts", ""}};
  const ServiceDeclaration service{.name = "a", .counters = kCounters};
  CHECK(find_clash(std::array{&service}) == "the core and service `a` both declare counter `conflicts`; change one");
}

}  // namespace quorumor
