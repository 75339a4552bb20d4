// Calls, the non-blocking methods, and the backpressure on messages.
#include "base/payload.h"
#include "node/embed/test_nodes.h"

namespace quorumor::test {

using CallStatus = CallInfo::Status;

TEST_CASE("a call ends as its callback decides") {
  const auto serve = [](const UserEvent& call, const Payload& request, const Reply& reply) {
    if (call.name == "echo" && call.is_call) reply.answer(*request);
    if (call.name == "fail") reply.fail("why");
    if (call.name == "decline") reply.decline();
    if (call.name == "throw") throw std::runtime_error("mistake");
  };
  const auto server = start_joined("calls", {.on_call = serve});
  const auto client = start_joined("calls", {.on_query = [](const UserEvent& call) { return call.payload; }});
  const std::string large(100'000, 'x');
  CHECK(*client->call("n1", "echo", "small").payload == "small");
  CHECK(*client->call("n1", "echo", large).payload == large);
  CHECK(*client->call("n1", "fail", "").payload == "why");
  for (const char* name : {"fail", "throw", "drop"}) CHECK(client->call("n1", name, "").status == CallStatus::failed);
  CHECK(client->call("n1", "decline", "").status == CallStatus::no_handler);
  CHECK(client->call("n9", "echo", "").code == ErrorCode::not_found);
  CHECK_THROWS_AS(client->call("n1", "not a name", ""), UsageError);

  CHECK(*server->call("n2", "echo", "small").payload == "small");
  CHECK(server->call("n2", "echo", large).status == CallStatus::no_handler);

  server->set_allow({{{"query:echo"}, {"role:ops"}}});
  CHECK_THROWS_AS(server->set_allow({{{"nonsense"}, {}}}), UsageError);
  CHECK_THROWS_AS(server->set_allow({{{"*"}, {}}, {{"query:echo"}, {"role:ops"}}}), UsageError);  // it never applies
  CHECK(client->call("n1", "echo", "").status == CallStatus::refused);
  server->set_allow({{{"query:echo"}, {"role:voter"}}});
  CHECK(client->call("n1", "echo", "").answered());
  client->close();
  CHECK(client->call("n1", "echo", "").status == CallStatus::not_sent);
}

TEST_CASE("a cancellation or a close ends each open operation once") {
  const auto node =
      start_joined("open", {.on_question = [kept = std::vector<Reply>()](const UserEvent&, Reply reply) mutable {
                     kept.push_back(std::move(reply));
                   }});
  LaterResult<CallInfo> call;
  LaterResult<Answers> query;
  const Cancellation open[] = {node->begin_call("n1", "q", nullptr, 1h, call.done()),
                               node->begin_query("q", "", {.timeout = 1h}, query.done())};
  ErrorCode expected = ErrorCode::closed;
  SUBCASE("cancel") {
    expected = ErrorCode::cancelled;
    for (const Cancellation& one : open) one.cancel();
  }
  SUBCASE("close") { node->close(); }
  SUBCASE("close from a callback") {
    node->begin_wait_joined(1s, [&](const auto& /*joined*/) { node->close(); });
  }
  SUBCASE("begin_close") {
    LaterResult<> closed;
    node->begin_close(closed.done());
    CHECK(closed.get().has_value());
  }
  const CallInfo result = call.get().value();
  CHECK(result.status == CallStatus::may_have_run);
  CHECK(result.code == expected);
  CHECK(query.get().error().code() == expected);
  node->close();
  for (const Cancellation& one : open) one.cancel();
  CHECK(node->stats().at("callback_failures") == 0);
  CHECK_THROWS_AS(node->begin_renew({}), Error);
}

TEST_CASE("the non-blocking methods return while the node's thread is busy, and give the results of the waiting ones") {
  std::promise<void> release;
  const auto node = start_joined("busy");
  node->begin_wait_joined(1s, [&](const auto& /*joined*/) { release.get_future().wait(); });
  LaterResult<> sent, changed, succeeded, renewed;
  LaterResult<LeaseInfo> lease;
  LaterResult<std::uint64_t> rotated;
  node->begin_send("n9", "m", nullptr, 1s, sent.done());
  node->begin_change_state({{"k", "v"}}, changed.done());
  node->begin_succeed("no order", succeeded.done());
  node->begin_renew(renewed.done());
  node->begin_ask_lease({}, lease.done());
  node->begin_rotate_key(1s, rotated.done());
  release.set_value();
  CHECK(sent.get().error().code() == ErrorCode::not_found);
  CHECK(changed.get().has_value());
  CHECK(node->state("n1", "k") == "v");
  CHECK_THROWS_AS(succeeded.get().value(), UsageError);
  CHECK_FALSE(renewed.get().has_value());
  CHECK_FALSE(lease.get().has_value());
  CHECK(rotated.get().error().code() == ErrorCode::busy);
}

TEST_CASE("new rules refuse a call that waits for dispatch") {
  const auto node =
      start_joined("review",
                   {.on_call = [](const UserEvent&, const Payload&, const Reply& reply) { reply.answer(""); }}, true);
  std::optional<CallStatus> status;
  node->begin_call("n1", "q", nullptr, 1h, [&](const Expected<CallInfo>& result) { status = result.value().status; });
  node->set_allow({{{"query"}, {}}});
  CHECK(holds_soon([&] { return node->dispatch() && status; }));
  CHECK(status == CallStatus::refused);
}

TEST_CASE("a call whose timeout has ended in the queue does not run") {
  const auto node =
      start_joined("expired", {.on_question = [](const UserEvent& asked, const Reply&) { CHECK_FALSE(asked.is_call); }},
                   true);
  CHECK(node->call("n1", "q", "", 20ms).code == ErrorCode::timed_out);
  node->query("q", "", {.timeout = 50ms});  // lets the deadline pass at the receiver too
  node->dispatch();
}

TEST_CASE("operations that wait for a busy node are limited") {
  std::promise<void> release;
  const auto node = start_joined("limited");
  node->begin_wait_joined(1s, [&](const auto& /*joined*/) {
    release.get_future().wait();
    node->close();
  });
  const auto flood = [&] {
    for (int i = 0; i < 20'000; ++i) node->begin_wait_joined(1s, {});
  };
  CHECK_THROWS_WITH(flood(), doctest::Contains("operations of this node are open"));
  release.set_value();
  node->close();
}

TEST_CASE("members have their signed roles, and notices an enumerator") {
  Embedded e;
  const auto first = e.start_first(Embedded::into(e.log_a));
  const auto second = e.start_second(*first, {});
  second->wait_joined();
  CHECK(second->members().at(0).roles.empty());
  CHECK(second->members().at(1).roles == std::vector<std::string>{"keymaster"});
  CHECK(e.log_a.of("joined").at(0).type == NoticeKind::joined);
}

}  // namespace quorumor::test
