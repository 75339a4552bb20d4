// What a program is told, in Serf's form and our own.
#include "agent/handlers/occasion.h"

#include "samples.h"
#include "services/messages/operations.h"

#include <doctest/doctest.h>

#include <algorithm>

using namespace quorumor;

namespace {

bool has(const Occasion& occasion, const std::string& variable) {
  return std::find(occasion.environment.begin(), occasion.environment.end(), variable) != occasion.environment.end();
}

}  // namespace

TEST_CASE("a user event: name, time and sender in the environment, the payload with a newline as input") {
  const Occasion o = occasion_of(user_news("deploy", "v1"), std::nullopt);
  for (const char* variable : {"SERF_EVENT=user", "SERF_USER_EVENT=deploy", "SERF_USER_LTIME=1234", "QUORUMOR_FROM=n2",
                               "QUORUMOR_EVENT=user_event"}) {
    CAPTURE(variable);
    CHECK(has(o, variable));
  }
  CHECK(o.input == "v1\n");
  Delivery agreed = user_news("deploy", "v1");
  agreed.signers = {"n1", "n3"};
  CHECK(has(occasion_of(agreed, std::nullopt), "QUORUMOR_SIGNERS=n1,n3"));
  CHECK_FALSE(o.is_about_member);
  CHECK(occasion_of(user_news("deploy", "v1\n"), std::nullopt).input == "v1\n");
  CHECK(occasion_of(user_news("deploy", ""), std::nullopt).input.empty());
}

TEST_CASE("a query: the same under Serf's names for queries") {
  Delivery query = user_news("uptime", "short");
  query.kind = Event::Kind::query;
  const Occasion o = occasion_of(query, std::nullopt);
  for (const char* variable :
       {"SERF_EVENT=query", "SERF_QUERY_NAME=uptime", "SERF_QUERY_LTIME=1234", "QUORUMOR_FROM=n2"}) {
    CAPTURE(variable);
    CHECK(has(o, variable));
  }
  CHECK_FALSE(has(o, "SERF_USER_EVENT=uptime"));
  CHECK(o.input == "short\n");
}

TEST_CASE("this node's tags are variables, and its role is the tag of that name") {
  CHECK(own_environment("n1", {{"role", "web"}, {"data.center-1", "a b"}}) ==
        std::vector<std::string>{"SERF_SELF_NAME=n1", "SERF_SELF_ROLE=web", "SERF_TAG_DATA_CENTER_1=a b",
                                 "SERF_TAG_ROLE=web"});
}

TEST_CASE("an event about a member: Serf's word, and a line with tabs") {
  const Occasion dead = occasion_of(member_news(Event::Kind::member_dead, "n5"), HandlerMember{"n5", "192.0.2.5"});
  CHECK(has(dead, "SERF_EVENT=member-failed"));
  CHECK(has(dead, "QUORUMOR_EVENT=dead"));
  CHECK(dead.input == "n5\t192.0.2.5\t\t\n");
  CHECK(dead.is_about_member);
  const HandlerMember tagged{"n5", "192.0.2.5", {{"role", "web"}, {"rack", "7"}}};
  CHECK(occasion_of(member_news(Event::Kind::member_left, "n5"), tagged).input ==
        "n5\t192.0.2.5\tweb\track=7,role=web\n");
  const Occasion suspect = occasion_of(member_news(Event::Kind::member_suspect, "n5"), HandlerMember{"n5", ""});
  CHECK(has(suspect, "SERF_EVENT=suspect"));  // Serf has no word for it
}

TEST_CASE("a message: its name and sender in the environment, and exactly its payload as input") {
  Delivery message = user_news("job", "v1");
  message.kind = kMessageNotice;
  const Occasion o = occasion_of(message, std::nullopt);
  for (const char* variable : {"SERF_EVENT=message", "QUORUMOR_MESSAGE=job", "QUORUMOR_FROM=n2",
                               "QUORUMOR_PAYLOAD_SIZE=2", "QUORUMOR_FROM_ID=01000000000000000000000000000000"}) {
    CAPTURE(variable);
    CHECK(has(o, variable));
  }
  CHECK(o.standard_input() == "v1");
}
