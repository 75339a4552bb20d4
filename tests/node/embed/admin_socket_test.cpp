#include "embedded.h"

#include "cli/client/admin_client.h"

using namespace quorumor;
using test::Embedded;

TEST_CASE("with an admin socket, commands ask an embedded node as they ask an agent") {
  Embedded e;
  const auto ask = [&](const char* method, const char* target) {
    return test::message_of(ask_agent(e.folder.path() / "n1", method, target));
  };
  auto a = e.start_first(Embedded::into(e.log_a), true);
  REQUIRE(e.log_a.wait_for("joined"));
  const auto members = ask_agent(e.folder.path() / "n1", "GET", "/v1/members");
  REQUIRE_MESSAGE(members.has_value(), test::message_of(members));
  CHECK(members.value().find("\"name\":\"n1\",\"state\":\"alive\"") != std::string::npos);
  for (const char* target : {"/v1/status", "/v1/metrics", "/v1/keys", "/v1/why?name=n1"}) {
    CHECK(ask("GET", target).empty());
  }
  CHECK_FALSE(ask("POST", "/v1/renew").empty());  // there is nothing newer
  e.install_newer_credential();
  CHECK(ask("POST", "/v1/renew").empty());
  CHECK(e.log_a.wait_for("renewed"));
  CHECK(a->members().at(0).zone == "renewed");
  // A leave ends the node, so that another may be started in its directory.
  CHECK(ask("POST", "/v1/leave").empty());
  CHECK(e.log_a.wait_for("leave_done"));
  CHECK(e.log_a.wait_for("stopped"));
  a->close();
  CHECK_FALSE(std::filesystem::exists(e.folder.path() / "n1" / "agent.sock"));
  NodeOptions again;
  again.directory = (e.folder.path() / "n1").string();
  again.bind = {"127.0.0.1:0"};
  again.bootstrap = true;
  CHECK(Node::start(again, {})->members().size() == 1);
  CHECK_FALSE(std::filesystem::exists(e.folder.path() / "n1" / "agent.sock"));
}

TEST_CASE("a command ends a node whose program has left and kept it") {
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a), true);
  REQUIRE(e.log_a.wait_for("joined"));
  a->leave();
  CHECK(test::message_of(ask_agent(e.folder.path() / "n1", "POST", "/v1/leave")).empty());
  CHECK(e.log_a.wait_for("stopped"));
}
