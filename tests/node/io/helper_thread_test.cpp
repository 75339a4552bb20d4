#include "node/io/helper_thread.h"

#include <doctest/doctest.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <memory>
#include <thread>
#include <vector>

using namespace quorumor;

TEST_CASE("jobs run in order, on one other thread") {
  HelperThread helper;
  std::vector<int> order;
  std::vector<std::thread::id> where;
  for (int i = 0; i < 20; ++i) {
    helper.run([&, i] {
      order.push_back(i);
      where.push_back(std::this_thread::get_id());
    });
  }
  std::promise<void> done;
  helper.run([&] { done.set_value(); });
  done.get_future().wait();
  REQUIRE(order.size() == 20);
  for (int i = 0; i < 20; ++i) CHECK(order[static_cast<std::size_t>(i)] == i);
  for (const auto id : where) {
    CHECK(id == where.front());
    CHECK(id != std::this_thread::get_id());
  }
}

TEST_CASE("stop returns once everything that must be done is done") {
  HelperThread helper;
  std::promise<void> go;
  std::atomic<int> ran = 0;
  helper.run([&, wait = std::make_shared<std::future<void>>(go.get_future())] {
    wait->wait();
    ++ran;
  });
  std::atomic<int> in_order = 0;
  for (int i = 1; i <= 5; ++i) helper.run([&, i] { in_order += ran++ == i ? 1 : 0; });
  std::thread later{[&] { go.set_value(); }};
  helper.stop();
  CHECK(ran == 6);
  CHECK(in_order == 5);
  later.join();
  helper.run([&] { ++ran; });
  helper.stop();
  CHECK(ran == 6);
}

TEST_CASE("a job that is left for stop may call run") {
  HelperThread helper;
  std::promise<void> queued;
  helper.run([&] {
    queued.get_future().wait();
    // Ends when stop has begun: from then on, run keeps no job.
    for (auto held = std::make_shared<int>(); true; held = std::make_shared<int>()) {
      helper.run([held] {});
      if (held.use_count() == 1) return;
      std::this_thread::yield();
    }
  });
  bool has_returned = false;
  helper.run([&] {
    helper.run([] {});
    has_returned = true;
  });
  queued.set_value();
  helper.stop();
  CHECK(has_returned);
}

TEST_CASE("without a job there is no thread, and nothing to stop; the first one starts it") {
  const auto threads = [] {
    const std::filesystem::directory_iterator tasks{"/proc/self/task"};
    return std::distance(begin(tasks), end(tasks));
  };
  const auto before = threads();
  HelperThread helper;
  CHECK(threads() <= before);  // a former test's may still be going
  std::promise<std::thread::id> where;
  helper.run([&] { where.set_value(std::this_thread::get_id()); });
  CHECK(where.get_future().get() != std::this_thread::get_id());
  helper.stop();

  HelperThread idle;
  idle.stop();
  idle.stop();
  bool ran = false;
  idle.run([&] { ran = true; });  // stopped is stopped, whether it ever ran or not
  idle.stop();
  CHECK_FALSE(ran);
}
