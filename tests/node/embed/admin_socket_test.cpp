#include "embedded.h"

#include "cli/client/admin_client.h"
#include "crypto/identity/record.h"
#include "wire/records.h"

#include <algorithm>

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

TEST_CASE("a revocation removes a member's data from the queue of a polled node") {
  Embedded e;
  NodeOptions options;
  options.directory = test::make_node(e.folder, "n1", 1, {"keymaster"}).string();
  options.bind = {"127.0.0.1:0"};
  options.bootstrap = options.polled = options.admin_socket = true;
  std::vector<std::string> heard;
  Callbacks callbacks = Embedded::into(e.log_a);
  callbacks.on_event = [&](const UserEvent& event) { heard.push_back(event.member + " " + event.payload); };
  callbacks.on_message = [&](const UserEvent& message, const Payload&) { heard.push_back(message.member + " sends"); };
  callbacks.on_state = [&](const StateUpdate& update) {
    heard.push_back(update.member + (update.changes.at("key") ? " sets" : " deletes"));
  };
  const auto a = Node::start(options, callbacks);
  const auto b = e.start_second(*a, {});
  b->wait_joined();
  for (Node* const node : {a.get(), b.get()}) {
    node->broadcast("deploy", "v1");
    node->change_state({{"key", "value"}});
    node->send_async("n1", "drain", nullptr, [](const auto& /*failure*/) {});
  }
  REQUIRE(test::holds_soon([&] { return a->state("n2", "key") && a->stats().at("deliveries_untaken") == 4; }));

  const Bundle bundle = StateDirectory::open(e.folder.path() / "n2").value().bundle().value().value();
  Revocation revocation;
  revocation.id = bundle.credential.credential.id;
  revocation.serial = Serial{1};
  const ByteVector content = encode_revocation(revocation);
  const ByteVector record =
      join_record(content, test::test_authority().sign(SignDomain::revocation, bundle.cluster(), content));
  REQUIRE(ask_agent(options.directory, "POST", "/v1/revoke", R"({"record":")" + to_hex(record) + R"("})").has_value());
  REQUIRE_FALSE(a->state("n2", "key"));
  a->dispatch(1000);
  CHECK(heard == std::vector<std::string>{"n1 v1", "n1 sets", "n1 sends", "n2 deletes"});
  const auto tells_loss = [](const Notice& note) { return note.reason.starts_with("3 waiting callbacks are dropped"); };
  CHECK(std::ranges::any_of(e.log_a.of("note"), tells_loss));
}
