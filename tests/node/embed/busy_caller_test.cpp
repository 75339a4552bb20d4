// One caller with many calls, against the callbacks of a node that is polled and of one that is not.
#include "base/payload.h"
#include "node/embed/test_nodes.h"

#include <atomic>

namespace quorumor::test {
namespace {

// The results of many calls.
class CallTally {
 public:
  Cancellation call(Node& from, const std::string& member, const std::string& name) {
    return from.begin_call(member, name, nullptr, 1h, [counts = counts_](const Expected<CallInfo>& result) {
      ++(*counts)[static_cast<std::size_t>(result.value().status)];
    });
  }
  int count(CallInfo::Status status) const { return (*counts_)[static_cast<std::size_t>(status)]; }

 private:
  using Counts = std::array<std::atomic<int>, 6>;
  std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();
};

bool gets_calls(Node& node, std::uint64_t count) {
  return holds_soon([&] { return node.stats().at("calls_delivered") >= count; });
}

// Stands for slow work, which `is_over` ends early.
void work_for(Duration time, const std::shared_future<void>& is_over) { is_over.wait_for(time); }

}  // namespace

TEST_CASE("a node with slow callbacks reads another caller, and serves it before most calls of a busy one") {
  constexpr int kCalls = 200;
  std::promise<void> quiet_is_served;
  std::atomic<int> served = 0, served_before_quiet = -1;
  const auto serve = [&, is_over = quiet_is_served.get_future().share()](const UserEvent& call) {
    if (call.name == "busy") work_for(100ms, is_over);
    if (call.name == "quiet") {
      served_before_quiet = served.load();
      quiet_is_served.set_value();
    }
    ++served;
    return "";
  };
  const auto server = start_joined("turns", {.on_query = serve});
  const auto busy = start_joined("turns"), quiet = start_joined("turns");
  CallTally tally;
  for (int i = 0; i < kCalls; ++i) tally.call(*busy, "n1", "busy");
  REQUIRE(holds_soon([&] { return served >= 3; }));
  CHECK(quiet->call("n1", "quiet", "", 1h).answered());
  CHECK(served_before_quiet < kCalls - 10);
  CHECK(holds_soon([&] { return tally.count(CallInfo::Status::answered) == kCalls; }));
}

TEST_CASE("callers take turns in a polled node, and a handler can read the deadline") {
  std::string order;
  const auto serve = [&](const UserEvent& call, const Payload&, const Reply& reply) {
    order += call.name;
    CHECK(call.deadline - call.sent > 30min);
    CHECK(call.deadline - call.sent <= 1h);
    reply.answer("");
  };
  const auto server = start_joined("fair", {.on_call = serve}, true);
  const auto busy = start_joined("fair");
  CallTally tally;
  for (int i = 0; i < 20; ++i) tally.call(*busy, "n1", "b");
  REQUIRE(gets_calls(*server, 20));
  tally.call(*server, "n1", "q");
  REQUIRE(gets_calls(*server, 21));
  server->dispatch();
  CHECK(order.size() == 21);
  CHECK(order.find('q') <= 1);
}

TEST_CASE("a call does not start while its caller's answers fill their share, so none is discarded") {
  constexpr int kCalls = 100;  // more answers than the bound on their memory allows
  for (const bool is_polled : {false, true}) {
    CAPTURE(is_polled);
    NodeOptions options = in_test_cluster(is_polled ? "polled-share" : "share", is_polled);
    options.settings["payload_memory"] = std::to_string(32 << 20);
    const auto serve = [](const UserEvent&, const Payload&, const Reply& reply) {
      reply.answer(std::string(1 << 20, 'x'));
    };
    const auto server = Node::start(options, {.on_call = serve});
    const auto client = start_joined(options.test_cluster);
    CallTally tally;
    for (int i = 0; i < kCalls; ++i) tally.call(*client, "n1", "get");
    if (is_polled) REQUIRE(gets_calls(*server, kCalls));
    CHECK(holds_soon([&] {
      if (is_polled) server->dispatch(kCalls);
      return tally.count(CallInfo::Status::answered) + tally.count(CallInfo::Status::may_have_run) == kCalls;
    }));
    CHECK(tally.count(CallInfo::Status::answered) == kCalls);
  }
}

TEST_CASE("a call that waits for dispatch does not start once nobody waits for it") {
  std::string ran;
  const auto serve = [&](const UserEvent& call, const Payload&, const Reply& reply) {
    ran += call.name;
    reply.answer("");
  };
  NodeOptions options = in_test_cluster("withdrawn", true);
  options.settings["call_slots"] = "1";
  const auto server = Node::start(options, {.on_call = serve});
  const auto client = start_joined("withdrawn");
  CallTally tally;
  const Cancellation first = tally.call(*client, "n1", "a");
  REQUIRE(gets_calls(*server, 1));
  SUBCASE("a cancellation") {
    first.cancel();
    tally.call(*client, "n1", "b");
    REQUIRE(gets_calls(*server, 2));  // so the first has freed its slot
    server->dispatch();
    CHECK(ran == "b");
  }
  SUBCASE("a leave") {
    for (int i = 0; i < 9; ++i) tally.call(*client, "n1", "b");
    server->leave();
    CHECK(holds_soon([&] { return tally.count(CallInfo::Status::not_sent) == 10; }));
    server->dispatch();
    CHECK(ran == "");
  }
  SUBCASE("a close") {
    server->close();
    CHECK_FALSE(server->dispatch());
    CHECK(ran == "");
  }
}

TEST_CASE("messages that wait for a slow callback keep their order, and a close acknowledges only those that ran") {
  constexpr int kMessages = 8;
  std::promise<void> never, second_has_run;
  std::vector<std::string> names, acknowledged;
  const auto receive = [&, is_over = never.get_future().share()](const UserEvent& message, const Payload&) {
    work_for(60ms, is_over);
    names.push_back(message.name);
    if (names.size() == 2) second_has_run.set_value();
  };
  const auto node = start_joined("backlog", {.on_message = receive});
  // The operations of one callback reach the core in one pass of the loop.
  node->begin_wait_joined(1h, [&](const Expected<void>& /*joined*/) {
    for (int i = 0; i < kMessages; ++i) {
      node->begin_send("n1", std::to_string(i), nullptr, 1h, [&acknowledged, i](const Expected<void>& sent) {
        if (sent) acknowledged.push_back(std::to_string(i));
      });
    }
  });
  second_has_run.get_future().wait();
  node->close();
  for (std::size_t i = 0; i < names.size(); ++i) CHECK(names[i] == std::to_string(i));
  CHECK(acknowledged == names);
}

TEST_CASE("senders of messages take turns in a polled node that has fallen behind") {
  std::string order;
  const auto server =
      start_joined("mail", {.on_message = [&](const UserEvent& message, const Payload&) { order += message.name; }},
                   true);
  const auto busy = start_joined("mail");
  for (int i = 0; i < 40; ++i) busy->begin_send("n1", "b", nullptr, 1h, {});
  REQUIRE(has_untaken(*server, 40));
  server->begin_send("n1", "q", nullptr, 1h, {});
  REQUIRE(has_untaken(*server, 41));
  server->dispatch();
  CHECK(order.size() == 41);
  CHECK(order.find('q') < 20);
}

}  // namespace quorumor::test
