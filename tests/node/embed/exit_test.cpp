// This test runs alone, because a child of fork() may start nodes only if its parent runs none.
#include "node/embed/test_nodes.h"

#include <sys/wait.h>

#include <thread>

namespace quorumor::test {

TEST_CASE("exit closes the nodes that are open, also from a callback") {
  for (const bool from_callback : {false, true}) {
    const TemporaryFolder folder;
    std::fflush(nullptr);
    const pid_t child = ::fork();
    if (child == 0) {
      // NOLINTBEGIN(concurrency-mt-unsafe)
      static Embedded cluster;
      static Node* const exiting = cluster.start_first({.on_event = [](const UserEvent&) { std::exit(0); }}).release();
      ::setenv("TMPDIR", folder.path().c_str(), 1);
      static Node* const open[] = {start_joined("exit").release(), start_joined("exit").release()};
      open[1]->send("n1", "m", "");
      start_joined("silent", {.on_question =
                                  [kept = std::vector<Reply>()](const UserEvent&, Reply reply) mutable {
                                    kept.push_back(std::move(reply));
                                  }})
          .release()
          ->begin_query("q", "", {.timeout = 1h}, [](const auto& /*answers*/) { ::_exit(2); });
      if (!from_callback) std::exit(0);
      try {
        exiting->broadcast("e", "");
      } catch (const Error&) {  // NOLINT(bugprone-empty-catch): `exit` may close the node before this call returns
      }
      while (true) ::pause();  // a second `exit` would end the process before the first has closed the nodes
      // NOLINTEND(concurrency-mt-unsafe)
    }
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(status == 0);
    CHECK(std::filesystem::is_empty(folder.path()));  // a node of a test cluster removes its directory when it closes
  }
}

TEST_CASE("close still waits for a running callback while another thread exits") {
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
    static Node* const first = start_joined("first", {}, /*polled=*/true).release();
    static Node* const busy = start_joined("busy").release();
    std::promise<void> inside, closed;
    busy->begin_wait_joined(1s, [&](const auto& /*joined*/) {
      inside.set_value();
      if (closed.get_future().wait_for(300ms) == std::future_status::ready) ::_exit(2);
    });
    inside.get_future().wait();
    std::thread([&] {
      while (first->dispatch()) std::this_thread::yield();  // until `exit` has closed that node
      busy->close();
      closed.set_value();
    }).detach();
    std::exit(0);  // NOLINT(concurrency-mt-unsafe)
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

}  // namespace quorumor::test
