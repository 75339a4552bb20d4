// Events and queries of programs that embed a node.
#include "embedded.h"

#include <atomic>
#include <future>

using namespace quorumor;
using test::Embedded;
using test::NoticeLog;

TEST_CASE("an event of one reaches both, once; what cannot be sent throws") {
  Embedded e;
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<UserEvent> heard;
  const auto hear = [&](NoticeLog& log) {
    Callbacks out = Embedded::into(log);
    out.on_event = [&](const UserEvent& event) {
      const std::lock_guard lock{mutex};
      heard.push_back(event);
      changed.notify_all();
    };
    return out;
  };
  const auto a = e.start_first(hear(e.log_a));
  const auto b = e.start_second(*a, hear(e.log_b));
  REQUIRE(e.log_a.wait_for("alive", "n2"));
  REQUIRE(e.log_b.wait_for("joined"));
  CHECK_THROWS_AS(b->broadcast("Not A Name", ""), Error);
  CHECK_THROWS_WITH_AS(b->broadcast("big", std::string(limits::kLargePayload + 1, 'x')),
                       "an event's payload is at most 16 MiB; this one has 16777217 bytes", Error);
  const std::string payload("\0\xff", 2);
  b->broadcast("deploy", payload);
  {
    std::unique_lock lock{mutex};
    REQUIRE(changed.wait_for(lock, test::kPatience, [&] { return heard.size() == 2; }));
    for (const UserEvent& event : heard) {
      CHECK(event.name == "deploy");
      CHECK(event.payload == payload);
      CHECK(event.member == "n2");
      CHECK(event.id == "02020202020202020202020202020202");
      CHECK(event.sequence == 1);
    }
  }
  CHECK(b->stats().at("events_sent") == 1);
  CHECK(a->stats().at("events_delivered") == 1);
  b->close();
  CHECK_THROWS_AS(b->broadcast("late", ""), Error);
}

TEST_CASE("a program believes some events only of a quorum, and never hears others") {
  Embedded e;
  std::mutex mutex;
  std::condition_variable changed;
  std::vector<UserEvent> heard;
  Callbacks callbacks = Embedded::into(e.log_a);
  callbacks.on_event = [&](const UserEvent& event) {
    const std::lock_guard lock{mutex};
    heard.push_back(event);
    changed.notify_all();
  };
  NodeOptions options;
  options.directory = test::make_node(e.folder, "n1", 1, {"keymaster"}).string();
  options.bind = {"127.0.0.1:0"};
  options.bootstrap = true;
  options.preset = NodeOptions::Preset::local;
  options.quorum_events = {"deploy"};
  options.refused_events = {"debug.*"};
  const auto a = Node::start(options, callbacks);
  const auto b = e.start_second(*a, Embedded::into(e.log_b));
  REQUIRE(e.log_a.wait_for("alive", "n2"));
  REQUIRE(e.log_b.wait_for("joined"));
  CHECK_THROWS_AS(a->broadcast("deploy", "v1"), Error);  // nobody configured as this node would hear it
  b->broadcast("debug.x", "");
  b->broadcast("deploy", "v1");
  b->propose("deploy", "v2");
  a->propose("deploy", "v2");
  b->broadcast("hello", "");
  std::unique_lock lock{mutex};
  REQUIRE(changed.wait_for(lock, test::kPatience, [&] { return heard.size() == 2; }));
  for (const UserEvent& event : heard) {
    const bool is_deploy = event.name == "deploy";
    CHECK(event.payload == (is_deploy ? "v2" : ""));
    CHECK(event.signers == (is_deploy ? std::vector<std::string>{"n1", "n2"} : std::vector<std::string>{}));
  }
  lock.unlock();
  options.refused_events = {"Not A Name"};
  CHECK_THROWS_AS(Node::start(options, {}), Error);
}

TEST_CASE("an event may be sent from a callback") {
  Embedded e;
  std::promise<std::string> answered;
  std::unique_ptr<Node> node;
  std::atomic<Node*> me = nullptr;
  Callbacks callbacks;
  callbacks.on_event = [&](const UserEvent& event) {
    if (event.name == "question") me.load()->broadcast("answer", event.payload);
    if (event.name == "answer") answered.set_value(event.payload);
  };
  callbacks.on_notice = [&](const Notice& n) { e.log_a.add(n); };
  node = e.start_first(std::move(callbacks));
  me = node.get();
  REQUIRE(e.log_a.wait_for("joined"));
  node->broadcast("question", "42");
  auto answer = answered.get_future();
  REQUIRE(answer.wait_for(test::kPatience) == std::future_status::ready);
  CHECK(answer.get() == "42");
}

TEST_CASE("a program asks members, and answers them") {
  Embedded e;
  Callbacks callbacks = Embedded::into(e.log_a);
  callbacks.on_query = [](const UserEvent& query) -> std::optional<std::string> {
    if (query.name == "broken") throw std::out_of_range("no answer");
    if (query.name == "long") return std::string(901, 'x');
    if (query.name != "echo") return std::nullopt;
    return query.member + " says " + query.payload;
  };
  auto a = e.start_first(callbacks);
  REQUIRE(e.log_a.wait_for("joined"));
  const Answers echo = a->query("echo", "hello");
  REQUIRE(echo.answers.size() == 1);
  CHECK(echo.answers[0].member == "n1");
  CHECK(echo.answers[0].payload == "n1 says hello");
  CHECK_FALSE(echo.answers[0].failed);
  CHECK_FALSE(echo.answers[0].truncated);
  CHECK(a->query("long", "").answers.at(0).truncated);
  CHECK(echo.missing.empty());
  CHECK_FALSE(a->query("other", "").answers.at(0).payload.has_value());
  CHECK(a->query("broken", "").answers.at(0).failed);
  QueryOptions nobody;
  nobody.names = {"n9"};
  CHECK(a->query("echo", "", nobody).answers.empty());
  CHECK_THROWS_AS(a->query("echo", std::string(513, 'x')), Error);
}
