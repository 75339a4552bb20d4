// A node as a guest in a program: several nodes, their destruction, signals and slow callbacks.
#include "node/embed/test_nodes.h"

#include <array>
#include <csignal>
#include <latch>

namespace quorumor::test {

TEST_CASE("callbacks of a ring of nodes may each use the next node") {
  std::function<void(std::unique_ptr<Node>&)> use;
  SUBCASE("members") {
    use = [](auto& next) { CHECK(next->members().size() == 1); };
  }
  SUBCASE("broadcast") {
    use = [](auto& next) { CHECK_NOTHROW(next->broadcast("e", "")); };
  }
  SUBCASE("set_state") {
    use = [](auto& next) { CHECK_NOTHROW(next->set_state("k", "v")); };
  }
  SUBCASE("set_allow") {
    use = [](auto& next) { CHECK_NOTHROW(next->set_allow({})); };
  }
  SUBCASE("leave") {
    use = [](auto& next) { next->leave(1h); };
  }
  SUBCASE("close") {
    use = [](auto& next) { next->close(); };
  }
  SUBCASE("destructor") {
    use = [](auto& next) { next.reset(); };
  }

  constexpr std::size_t kNodes = 3;
  std::latch all_inside(kNodes + 1);  // and this thread, which must have stopped using the nodes
  std::atomic<std::size_t> returned = 0;
  std::array<std::unique_ptr<Node>, kNodes> nodes;
  for (std::size_t i = 0; i < kNodes; ++i) nodes[i] = start_joined("ring" + std::to_string(i));
  for (std::size_t i = 0; i < kNodes; ++i) {
    nodes[i]->begin_wait_joined(1s, [&, i](const auto& /*joined*/) {
      all_inside.arrive_and_wait();
      use(nodes[(i + 1) % kNodes]);
      ++returned;
    });
  }
  all_inside.count_down();
  REQUIRE(holds_soon([&] { return returned == kNodes; }));
}

TEST_CASE("a callback's close waits for another node's callback, even if that one reads the first node") {
  std::latch both_inside(2);
  std::atomic<bool> has_read = false;
  std::promise<bool> had_read;
  const auto closer = start_joined("closer"), reader = start_joined("reader");
  reader->begin_wait_joined(1s, [&](const auto& /*joined*/) {
    both_inside.arrive_and_wait();
    for (int i = 0; i < 10; ++i) closer->members();
    has_read = true;
  });
  closer->begin_wait_joined(1s, [&](const auto& /*joined*/) {
    both_inside.arrive_and_wait();
    reader->close();
    had_read.set_value(has_read);
  });
  CHECK(had_read.get_future().get());
}

TEST_CASE("an event that one node's callback sends through another node may call back") {
  std::atomic<int> events = 0;
  const auto outer = start_joined("outer");
  const auto inner =
      start_joined("inner", {.on_event = [&](const UserEvent&) { events += outer->members().size() == 1 ? 1 : 0; }});
  std::promise<void> sent;
  outer->begin_wait_joined(1s, [&](const auto& /*joined*/) {
    inner->broadcast("e", "");
    sent.set_value();
  });
  sent.get_future().wait();
  inner->close();
  outer->close();
  CHECK(events == 1);
}

TEST_CASE("no callback follows the one that has destroyed its node") {
  for (const bool polled : {false, true}) {
    std::atomic<int> calls = 0;
    std::unique_ptr<Node> node;
    const auto destroy = [&](const auto& /*news*/) {
      ++calls;
      node.reset();
    };
    std::vector<Reply> unanswered;
    node = start_joined(polled ? "polled" : "threaded",  // the first node may still be closing
                        {.on_event = destroy,
                         .on_question = [&](const UserEvent&, Reply reply) { unanswered.push_back(std::move(reply)); }},
                        polled);
    const auto held_by_done = std::make_shared<int>();
    node->begin_query("q", "", {.timeout = 1h}, [&calls, held_by_done](const auto& /*answers*/) { ++calls; });
    if (polled) node->broadcast("first", "");
    node->broadcast("e", "");
    if (polled) CHECK_FALSE(node->dispatch(1000));
    CHECK(holds_soon([&] { return held_by_done.use_count() == 1; }));
    CHECK(calls == 1);
  }
}

TEST_CASE("the destructor of a polled node waits for the running callback") {
  std::promise<void> inside, destroyed;
  const auto on_event = [&](const UserEvent&) {
    inside.set_value();
    CHECK(destroyed.get_future().wait_for(300ms) == std::future_status::timeout);
  };
  auto node = start_joined("running", {.on_event = on_event}, true);
  node->broadcast("e", "");
  const auto dispatch = node->dispatcher();
  std::thread loop(dispatch);
  inside.get_future().wait();
  node.reset();
  destroyed.set_value();
  loop.join();
  CHECK_FALSE(dispatch());
}

TEST_CASE("callbacks can get the signals of faults, and no others") {
  sigset_t blocked{};
  start_joined("signals", {.on_event = [&](const UserEvent&) { ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked); }})
      ->broadcast("e", "");
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL}) CHECK(sigismember(&blocked, fault) == 0);
  CHECK(sigismember(&blocked, SIGINT) == 1);
}

TEST_CASE("the log names a callback that stalls the node") {
  std::string log;
  start_joined("stall", {.on_event = [](const UserEvent&) { std::promise<void>().get_future().wait_for(600ms); },
                         .on_log = [&](const LogEntry& entry) { log += entry.message; }})
      ->broadcast("e", "");
  check_message(log, {"on_event of this program has stalled"});
}

}  // namespace quorumor::test
