// The library's operations give the same results on real and on simulated nodes.
#include "quorumor/asio.h"
#include "quorumor/simulation_asio.h"

#include <doctest/doctest.h>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>

namespace quorumor::both_worlds {
namespace {

using namespace std::chrono_literals;
namespace asio = boost::asio;
using boost::system::error_code;
using Status = CallInfo::Status;

// Echoes calls and queries, except those named "hold".
struct Member {
  Member(const asio::any_io_executor& executor, const NodeOptions& options)
      : node(executor, options,
             {.on_message = [this](const UserEvent& message, const Payload&) { messages += message.name; },
              .on_question =
                  [this](const UserEvent& asked, const Reply& reply) {
                    asked.name == "hold" ? held.push_back(reply) : reply.answer(asked.payload);
                  }}) {}
  std::string messages;
  std::vector<Reply> held;
  AsioNode node;
};

asio::awaitable<void> use_and_close(Member* first, Member* second) {
  AsioNode& node = second->node;
  error_code code;
  const auto into_code = asio::redirect_error(asio::use_awaitable, code);
  const auto pause = [&] { return async_sleep(node.get_executor(), 5ms, asio::use_awaitable); };
  co_await node.async_wait_joined(1h, asio::use_awaitable);
  CHECK(*(co_await node.async_call("n1", "echo", "hello", 1h, asio::use_awaitable)).payload == "hello");
  CHECK((co_await node.async_call("n9", "echo", "", 1h, asio::use_awaitable)).code == ErrorCode::not_found);
  const Answers answers = co_await node.async_query("echo", "", {.timeout = 1h}, asio::use_awaitable);
  CHECK(answers.answers.size() == 2);
  co_await node.async_send("n1", "m", "", 1h, asio::use_awaitable);
  const StateChanges changes{{"k", "v"}};
  co_await node.async_change_state(changes, asio::use_awaitable);
  CHECK(node->state("n2", "k") == "v");
  co_await node.async_succeed("no order", into_code);
  CHECK(code == ErrorCode::invalid);
  co_await node.async_ask_lease({}, into_code);
  CHECK(code == ErrorCode::unsupported);
  co_await node.async_rotate_key(1s, into_code);
  CHECK(code == ErrorCode::busy);

  // Closing ends open operations, refuses new ones, and keeps the last known values.
  std::optional<CallInfo> held_call;
  std::optional<error_code> held_query;
  node.async_call("n1", "hold", "", 1h, [&](error_code, CallInfo result) { held_call = std::move(result); });
  node.async_query("hold", "", {.timeout = 1h}, [&](error_code end, const Answers&) { held_query = end; });
  while (first->held.size() < 2) co_await pause();
  for (int i = 0; i < 2; ++i) co_await node.async_close(asio::use_awaitable);
  while (!held_call || !held_query) co_await pause();
  CHECK(held_call->status == Status::may_have_run);
  CHECK(held_call->code == ErrorCode::closed);
  CHECK(*held_query == ErrorCode::closed);
  CHECK((co_await node.async_call("n1", "echo", "", 1h, asio::use_awaitable)).status == Status::not_sent);
  co_await node.async_renew(into_code);
  CHECK(code == ErrorCode::closed);
  co_await node.async_leave(1h, into_code);
  CHECK(code == ErrorCode::closed);
  CHECK_THROWS_AS(node->broadcast("e", ""), Error);
  CHECK(node->members().size() == 2);
  CHECK(node->state("n2", "k") == "v");
  CHECK(first->messages == "m");

  first->held.clear();
  co_await first->node.async_leave(1h, asio::use_awaitable);
  co_await first->node.async_close(asio::use_awaitable);
}

TEST_CASE("real nodes run the operations") {
  asio::io_context loop;
  NodeOptions options;
  options.test_cluster = "both-worlds";
  Member first(loop.get_executor(), options), second(loop.get_executor(), options);
  auto done = asio::co_spawn(loop, use_and_close(&first, &second), asio::use_future);
  loop.run_for(5min);
  REQUIRE(loop.stopped());
  done.get();
}

TEST_CASE("simulated nodes run the operations") {
  simulation::simulate([](simulation::Cluster& cluster) {
    for (const char* name : {"n1", "n2"}) {
      cluster.start(name, [](auto& process) { return std::make_unique<Member>(executor_of(process), NodeOptions{}); });
    }
    run_on(cluster, "n2", use_and_close(&cluster.program<Member>("n1"), &cluster.program<Member>("n2")));
  });
}

// Its callbacks are not polled, so that an answer from the test's thread has to wait for the node's.
struct Stopper {
  explicit Stopper(const NodeOptions& options)
      : node(Node::start(options, {.on_call = [this](auto&, auto&, const Reply& reply) { asked.set_value(reply); }})) {}
  std::promise<Reply> asked;
  std::unique_ptr<Node> node;
};

template <class WaitFor>
void answer_and_close(Stopper& server, Stopper& client, const WaitFor& wait_for) {
  auto reply = server.asked.get_future();
  const auto ended = std::make_shared<std::promise<Status>>();
  client.node->wait_joined();
  client.node->begin_call("n1", "stop", {}, 30s,
                          [ended](const Expected<CallInfo>& result) { ended->set_value(result.value().status); });
  wait_for(reply).answer("stopping");
  server.node->close();
  auto status = ended->get_future();
  CHECK(wait_for(status) == Status::answered);
}

TEST_CASE("an answer that precedes the close arrives, on real and on simulated nodes") {
  NodeOptions options;
  options.test_cluster = "answer-and-close";
  Stopper server(options), client(options);
  answer_and_close(server, client, [](auto& future) { return future.get(); });

  simulation::simulate([](simulation::Cluster& cluster) {
    for (const char* name : {"n1", "n2"}) {
      cluster.start(name, [](auto& /*process*/) { return std::make_unique<Stopper>(NodeOptions{}); });
    }
    answer_and_close(cluster.program<Stopper>("n1"), cluster.program<Stopper>("n2"), [&cluster](auto& future) {
      cluster.run_until(
          "a result", [&future] { return future.wait_for(0s) == std::future_status::ready; }, 60s);
      return future.get();
    });
  });
}

}  // namespace
}  // namespace quorumor::both_worlds
