// The same situations on an Asio timer and on a node. It uses only public headers, so that it can run with any Boost.
#include "quorumor/asio.h"

#include <doctest/doctest.h>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/version.hpp>
#if BOOST_VERSION >= 108600
#include <boost/asio/cancel_after.hpp>
#endif

#include <future>

namespace quorumor::io_object {

namespace asio = boost::asio;
using boost::system::error_code;
using namespace std::chrono_literals;

constexpr auto kWaitMax = 2min;

NodeOptions alone_in(const char* cluster) {
  NodeOptions options;
  options.test_cluster = cluster;
  return options;
}

// Each subject has an operation that ends soon, and one that ends only after an hour.
struct TimerSubject {
  explicit TimerSubject(const asio::any_io_executor& executor) : quick(executor), slow(executor, 1h) {}
  auto soon(auto&& token) { return quick.async_wait(std::forward<decltype(token)>(token)); }
  auto late(auto&& token) { return slow.async_wait(std::forward<decltype(token)>(token)); }
  asio::steady_timer quick, slow;
};

struct NodeSubject {
  explicit NodeSubject(const asio::any_io_executor& executor) : node(executor, alone_in("io-object"), holding()) {
    node->wait_joined();
  }
  static Callbacks holding() {
    return {.on_question = [held = std::make_shared<std::vector<Reply>>()](const UserEvent&, const Reply& reply) {
      held->push_back(reply);
    }};
  }
  auto soon(auto&& token) { return node.async_wait_joined(1h, std::forward<decltype(token)>(token)); }
  auto late(auto&& token) {
    return node.async_query("hold", "", {.timeout = 1h}, std::forward<decltype(token)>(token));
  }
  AsioNode node;
};

void run_until(asio::io_context& loop, const bool& is_done) {
  while (!is_done) REQUIRE(loop.run_one_for(kWaitMax) == 1);
}

template <class Subject>
asio::awaitable<void> own_and_wait(asio::io_context* loop, std::shared_ptr<bool> is_resumed) {
  Subject subject(loop->get_executor());
  co_await subject.soon(asio::use_awaitable);
  loop->stop();
  co_await subject.late(asio::use_awaitable);
  *is_resumed = true;
}

TEST_CASE_TEMPLATE("a handler runs on its strand, and never inside the initiation", Subject, TimerSubject,
                   NodeSubject) {
  asio::io_context loop;
  const auto strand = asio::make_strand(loop);
  Subject subject(loop.get_executor());
  bool is_done = false;
  asio::post(strand, [&] {
    subject.soon(asio::bind_executor(strand, [&, move_only = std::make_unique<int>()](error_code code) {
      CHECK_FALSE(code);
      is_done = strand.running_in_this_thread();
    }));
    CHECK_FALSE(is_done);
  });
  run_until(loop, is_done);
}

TEST_CASE_TEMPLATE("handlers without a strand run at the same time", Subject, TimerSubject, NodeSubject) {
  std::promise<void> first_began, second_began;
  std::promise<bool> have_met;
  asio::thread_pool pool(2);
  Subject subject(pool.get_executor());
  subject.soon([&, second = second_began.get_future()](error_code) {
    first_began.set_value();
    have_met.set_value(second.wait_for(kWaitMax) == std::future_status::ready);
  });
  first_began.get_future().wait();
  subject.soon([&](error_code) { second_began.set_value(); });
  CHECK(have_met.get_future().get());
}

TEST_CASE_TEMPLATE("a cancellation aborts one operation", Subject, TimerSubject, NodeSubject) {
  asio::io_context loop;
  Subject subject(loop.get_executor());
  asio::cancellation_signal signal;
  bool is_done = false;
  subject.late([](error_code, auto&&...) { FAIL_CHECK("the other operation has ended"); });
  subject.late(asio::bind_cancellation_slot(signal.slot(), [&](error_code code, auto&&...) {
    CHECK(code == asio::error::operation_aborted);
    is_done = true;
  }));
  SUBCASE("terminal") { signal.emit(asio::cancellation_type::terminal); }
  SUBCASE("partial") { signal.emit(asio::cancellation_type::partial); }
  CHECK_FALSE(is_done);
  run_until(loop, is_done);
  signal.emit(asio::cancellation_type::terminal);
#if BOOST_VERSION >= 108600
  is_done = false;
  subject.late(
      asio::cancel_after(1ms, [&](error_code code, auto&&...) { is_done = code == asio::error::operation_aborted; }));
  run_until(loop, is_done);
#endif
}

TEST_CASE_TEMPLATE("a stopped context keeps a handler until it runs again", Subject, TimerSubject, NodeSubject) {
  asio::io_context loop;
  Subject subject(loop.get_executor());
  bool is_done = false;
  loop.stop();
  subject.soon([&](error_code code) { is_done = !code; });
  CHECK(loop.run() == 0);
  loop.restart();
  run_until(loop, is_done);
}

TEST_CASE_TEMPLATE("an operation survives a move, and ends with its object", Subject, TimerSubject, NodeSubject) {
  asio::io_context loop;
  auto first = std::make_unique<Subject>(loop.get_executor());
  std::optional<error_code> end;
  first->late([&](error_code code, auto&&...) { end = code; });
  auto second = std::make_unique<Subject>(std::move(*first));
  first.reset();
  second->soon([&](error_code code) {
    CHECK_FALSE(code);
    CHECK_FALSE(end);
    second.reset();
  });
  loop.run_for(kWaitMax);
  CHECK(loop.stopped());
  CHECK(end.value_or(error_code()).failed());
}

TEST_CASE_TEMPLATE("a context destroys the handlers that own their object", Subject, TimerSubject, NodeSubject) {
  const auto is_invoked = std::make_shared<bool>(false);
  auto loop = std::make_unique<asio::io_context>();
  SUBCASE("a coroutine") {
    asio::co_spawn(*loop, own_and_wait<Subject>(loop.get(), is_invoked), asio::detached);
    loop->run();
  }
  SUBCASE("a function on a strand") {
    const auto subject = std::make_shared<Subject>(asio::make_strand(*loop));
    subject->late([subject, is_invoked](error_code, auto&&...) { *is_invoked = true; });
    loop->poll();
  }
  loop.reset();
  CHECK(is_invoked.use_count() == 1);
  CHECK_FALSE(*is_invoked);
}

using AwaitingNode = asio::use_awaitable_t<>::as_default_on_t<AsioNode>;

// g++ 12 miscompiles the braces (quorumor/braced_options.h).
asio::awaitable<void> use_natural_spellings(AwaitingNode node) {
  co_await node.async_wait_joined(1h);
  const std::string zone = "a-zone-with-a-long-name";
  Answers answers = co_await node.async_query("q", "", {});
  CHECK(answers.answers.size() == 1);
  answers = co_await node.async_query("q", "", {.timeout = 1h, .zone = zone});
  CHECK(answers.answers.empty());
  answers = co_await node.async_query("q", "", QueryOptions{.zone = "east"});
  CHECK(answers.answers.empty());
  error_code code;
  co_await node.async_ask_lease(AmongOptions{.role = zone}, asio::redirect_error(asio::use_awaitable, code));
  CHECK(code == ErrorCode::unsupported);
  QueryOptions named{.tags = {{"port", {"80"}}}};
  answers = co_await node.async_query("q", "", {.tags = named.tags});
  CHECK(answers.answers.empty());
  answers = co_await node.async_query("q", "", std::move(named));
  CHECK(answers.answers.empty());
}

asio::awaitable<void> ask_for_lease(AwaitingNode* node) {
  co_await node->async_ask_lease({.role = "a-role-with-a-long-name", .zone = "a-zone-with-a-long-name"});
}

TEST_CASE("a node has default tokens, takes options in braces, and puts its message into exceptions") {
  asio::io_context loop;
  AwaitingNode node = asio::use_awaitable.as_default_on(AsioNode(loop, alone_in("spellings")));
  node->wait_joined();
  auto sent = node.async_send("n9", "m", "", 1s, asio::use_future);
  auto asked = asio::co_spawn(loop, ask_for_lease(&node), asio::use_future);
  while (asked.wait_for(0s) != std::future_status::ready) REQUIRE(loop.run_one_for(kWaitMax) == 1);
  auto used = asio::co_spawn(loop, use_natural_spellings(std::move(node)), asio::use_future);
  loop.run_for(kWaitMax);
  REQUIRE(loop.stopped());
  used.get();
  CHECK_THROWS_WITH_AS(sent.get(), doctest::Contains("no member 'n9'"), boost::system::system_error);
  CHECK_THROWS_WITH_AS(asked.get(), doctest::Contains("views"), boost::system::system_error);
}

}  // namespace quorumor::io_object
