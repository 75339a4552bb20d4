#include "node/io/runtime/event_name.h"

#include <doctest/doctest.h>

using namespace quorumor;

namespace {

Event user_event(const char* name) {
  Event out;
  out.kind = Event::Kind::user_event;
  out.name = "n3";
  out.topic = name;
  out.payload.resize(3);
  return out;
}

}  // namespace

TEST_CASE("whatever an application calls its event, it is told as an application's") {
  for (const char* name :
       {"clone-alarm", "cloned", "clone_alarm", "alive", "dead", "revoked", "quorumor", "quorumor-x"}) {
    CAPTURE(name);
    CHECK(check_application_name(name).has_value());
    const auto told = as_told(user_event(name));
    REQUIRE(told.has_value());
    CHECK(told->kind == Event::Kind::user_event);
    CHECK(told->topic == name);
  }
}

TEST_CASE("names of the nodes' own are refused to applications, and told as events of their own kinds") {
  for (const char* name : {"quorumor.cloned", "quorumor.", "quorumor.later"}) {
    const auto refused = check_application_name(name);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().usage);
  }
  const auto told = as_told(user_event("quorumor.cloned"));
  REQUIRE(told.has_value());
  CHECK(told->kind == Event::Kind::member_cloned);
  CHECK(told->name == "n3");
  CHECK(told->topic.empty());
  CHECK(told->payload.empty());
  CHECK_FALSE(as_told(user_event("quorumor.later")).has_value());
}
