// Events and messages that a program has not taken when its node ends.
#include "base/payload.h"
#include "node/embed/test_nodes.h"

#include <future>
#include <memory>
#include <string>

namespace quorumor::test {
namespace {

// n1 sends. n2 is a program that can be restarted.
struct RestartedProgram {
  explicit RestartedProgram(bool is_polled) {
    options.directory = make_node(embedded.folder, "n2", 2).string();
    options.bind = {"127.0.0.1:0"};
    options.join = sender->endpoints();
    options.polled = is_polled;
    use_test_timing(options);
  }

  void restart(Callbacks callbacks) {
    receiver.reset();
    receiver = Node::start(options, std::move(callbacks));
    receiver->wait_joined();
  }
  void wait_until_listed() const {
    REQUIRE(holds_soon([this] { return sender->stats().at("members_alive") == 2; }));
  }
  // Returns the names of the events that a new process gets, up to `z`, which is sent after the first of them.
  std::string events_after_restart() {
    const auto names = std::make_shared<std::string>();
    options.polled = true;
    restart({.on_event = [names](const UserEvent& event) { *names += event.name; }});
    REQUIRE(holds_soon([&] { return receiver->dispatch() && !names->empty(); }));
    sender->broadcast("z", "", 1h);
    REQUIRE(holds_soon([&] { return receiver->dispatch() && names->ends_with('z'); }));
    return *names;
  }

  Embedded embedded;
  std::unique_ptr<Node> sender = embedded.start_first({});
  NodeOptions options;
  std::unique_ptr<Node> receiver;
};

}  // namespace

TEST_CASE("a polled program gets the events that it has not taken after a restart, and no others") {
  std::string names;
  RestartedProgram lab(/*is_polled=*/true);
  lab.restart({.on_event = [&](const UserEvent& event) { names += event.name; }});
  for (const char* const name : {"a", "b", "c"}) lab.sender->broadcast(name, "", 1h);
  REQUIRE(has_untaken(*lab.receiver, 3));
  lab.receiver->dispatch(1);
  lab.receiver->close();
  CHECK_FALSE(lab.receiver->dispatch());
  CHECK(names == "a");
  CHECK(lab.events_after_restart() == "bcz");
}

TEST_CASE("a callback that closes its node has taken its event, and no later one") {
  std::promise<void> all_are_sent, has_closed;
  RestartedProgram lab(/*is_polled=*/false);
  lab.restart({.on_event = [&](const UserEvent& /*event*/) {
    all_are_sent.get_future().wait();
    lab.receiver->close();
    has_closed.set_value();
  }});
  for (const char* const name : {"a", "b"}) lab.sender->broadcast(name, "", 1h);
  all_are_sent.set_value();
  has_closed.get_future().wait();
  CHECK(lab.events_after_restart() == "bz");
}

TEST_CASE("a polled program acknowledges a message when it takes it") {
  std::string names;
  LaterResult<> first, second;
  RestartedProgram lab(/*is_polled=*/true);
  lab.restart({.on_message = [&](const UserEvent& message, const Payload& /*bytes*/) { names += message.name; }});
  lab.wait_until_listed();
  lab.sender->begin_send("n2", "a", make_payload(std::string(2000, 'x')), 1h, first.done());
  REQUIRE(has_untaken(*lab.receiver, 1));
  lab.sender->begin_send("n2", "b", nullptr, 1h, second.done());
  REQUIRE(has_untaken(*lab.receiver, 2));
  CHECK_THROWS_WITH(lab.receiver->send("n2", "c", "", 10ms), doctest::Contains("its program is not receiving"));
  lab.receiver->dispatch(1);
  CHECK(first.get().has_value());
  lab.receiver->close();
  CHECK_FALSE(lab.receiver->dispatch());
  CHECK(names == "a");
  CHECK_FALSE(second.get().has_value());
}

TEST_CASE("a polled program without callbacks takes everything at once") {
  const auto idle = start_joined("no-callbacks", {}, /*polled=*/true);
  idle->broadcast("e", "");
  idle->send("n1", "m", "", 1h);
  CHECK(has_untaken(*idle, 0));
}

}  // namespace quorumor::test
