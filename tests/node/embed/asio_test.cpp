#include "quorumor/asio.h"

#include "node/embed/test_nodes.h"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>

namespace quorumor::test {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

asio::awaitable<void> use_every_operation(AsioNode& node) {
  co_await node.async_wait_joined(60s, asio::use_awaitable);
  const CallInfo call = co_await node.async_call("n1", "echo", "hello", 60s, asio::use_awaitable);
  CHECK(*call.payload == "hello");
  const QueryOptions everybody;
  const Answers answers = co_await node.async_query("echo", "", everybody, asio::use_awaitable);
  CHECK(answers.answers.size() == 1);
  const StateChanges changes{{"k", "v"}};
  co_await node.async_change_state(changes, asio::use_awaitable);
  CHECK(node->state("n1", "k") == "v");

  error_code code;
  std::string reason;
  const auto into_code = asio::redirect_error(asio::use_awaitable, code);
  co_await node.async_send("n9", "m", "", 1s, into_code, &reason);
  CHECK(code == ErrorCode::not_found);
  check_message(reason, {"n9"});
  co_await node.async_rotate_key(1s, into_code);
  CHECK(code == ErrorCode::busy);
  co_await node.async_succeed("no order", into_code);
  CHECK(code == ErrorCode::invalid);
  const AmongOptions all;
  co_await node.async_ask_lease(all, into_code);
  CHECK(code == ErrorCode::unsupported);
  co_await node.async_leave(60s, asio::use_awaitable);
  for (int i = 0; i < 2; ++i) co_await node.async_close(asio::use_awaitable);
  co_await node.async_renew(into_code);
  CHECK(code == ErrorCode::closed);
}

}  // namespace

TEST_CASE("a coroutine awaits a node whose callbacks run on its executor, and the loop ends with the node") {
  asio::io_context loop;
  const auto strand = asio::make_strand(loop);
  AsioNode node(strand, in_test_cluster("coroutine"), {.on_query = [&](const UserEvent& query) {
                  CHECK(strand.running_in_this_thread());
                  return query.payload;
                }});
  auto done = asio::co_spawn(strand, use_every_operation(node), asio::use_future);
  loop.run_for(kPatience);
  REQUIRE(loop.stopped());
  done.get();
}

TEST_CASE("a handler runs on its own executor after a cancellation, or after the node's destruction") {
  asio::io_context loop;
  const auto strand = asio::make_strand(loop);
  std::vector<Reply> unanswered;
  const Callbacks callbacks{
      .on_question = [&](const UserEvent&, Reply reply) { unanswered.push_back(std::move(reply)); }};
  std::optional<BasicAsioNode<asio::io_context::executor_type>> node;
  node.emplace(loop.get_executor(), in_test_cluster("handlers"), callbacks);
  node->node().wait_joined();
  std::vector<error_code> codes;
  auto record = asio::bind_executor(strand, [&](error_code code, const Answers& /*answers*/) {
    CHECK(strand.running_in_this_thread());
    codes.push_back(code);
  });
  asio::cancellation_signal signal;
  node->async_query("cancelled", "", {.timeout = 1h}, asio::bind_cancellation_slot(signal.slot(), record));
  node->async_query("open", "", {.timeout = 1h}, record);
  auto late = node->async_query("late", "", {}, asio::deferred);
  signal.emit(asio::cancellation_type::terminal);
  while (codes.empty()) REQUIRE(loop.run_one_for(kPatience) == 1);
  node.reset();
  std::move(late)(std::move(record));
  CHECK(codes.size() == 1);
  loop.run_for(kPatience);
  CHECK(loop.stopped());
  CHECK(codes == std::vector<error_code>{asio::error::operation_aborted, ErrorCode::closed, ErrorCode::closed});
}

TEST_CASE("a handler on another strand does not occupy the node's strand") {
  asio::io_context loop;
  const auto own = asio::make_strand(loop), other = asio::make_strand(loop);
  AsioNode node(own, in_test_cluster("strands"));
  int calls = 0;
  const auto handler = asio::bind_executor(other, [&](error_code /*code*/) {
    CHECK(other.running_in_this_thread());
    CHECK_FALSE(own.running_in_this_thread());
    ++calls;
  });
  auto plain = handler;
  node.async_wait_joined(60s, std::move(plain));
  while (calls < 1) REQUIRE(loop.run_one_for(kPatience) == 1);
  node.async_wait_joined(60s, asio::any_completion_handler<void(error_code)>(handler));
  while (calls < 2) REQUIRE(loop.run_one_for(kPatience) == 1);
}

TEST_CASE("a context without locks is refused") {
  asio::io_context loop(BOOST_ASIO_CONCURRENCY_HINT_UNSAFE);
  CHECK_THROWS_AS(AsioNode(loop, in_test_cluster("unlocked")), UsageError);
}

TEST_CASE("a callback may use its node while another thread destroys it") {
  asio::io_context loop;
  std::promise<void> inside;
  AsioNode* node = nullptr;
  const auto on_event = [&](const UserEvent& /*event*/) {
    inside.set_value();
    CHECK((*node)->call("n1", "waits-for-the-close", "", 1h).code == ErrorCode::closed);
    CHECK((*node)->members().size() == 1);
  };
  const Callbacks callbacks{.on_event = on_event, .on_query = [](const UserEvent&) { return ""; }};
  auto owner = std::make_unique<AsioNode>(loop.get_executor(), in_test_cluster("destroying"), callbacks);
  node = owner.get();
  (*node)->wait_joined();
  (*node)->broadcast("e", "");
  std::thread runner([&] { loop.run(); });
  inside.get_future().wait();
  owner.reset();
  runner.join();
}

TEST_CASE("a callback's exception leaves the loop, and later callbacks still run") {
  asio::io_context loop;
  const AsioNode node(loop.get_executor(), in_test_cluster("throwing"),
                      {.on_event = [](const UserEvent& event) { throw std::runtime_error(event.name); }});
  node->wait_joined();
  for (const char* name : {"first", "second"}) node->broadcast(name, "");
  for (const char* name : {"first", "second"}) CHECK_THROWS_WITH(loop.run_for(kPatience), name);
  node->close();
  loop.run_for(kPatience);
  CHECK(loop.stopped());
}

}  // namespace quorumor::test
