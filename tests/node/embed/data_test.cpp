// Large payloads, messages, late answers and member state of programs that embed a node.
#include "embedded.h"

#include "base/payload.h"
#include "wire/limits.h"

#include <atomic>
#include <deque>
#include <future>

using namespace quorumor;
using test::Embedded;

namespace {

template <class T>
class ArrivalQueue {
 public:
  void add(T item) {
    const std::lock_guard lock{mutex_};
    items_.push_back(std::move(item));
    changed_.notify_all();
  }
  T next() {
    std::unique_lock lock{mutex_};
    REQUIRE(changed_.wait_for(lock, test::kPatience, [this] { return !items_.empty(); }));
    T out = std::move(items_.front());
    items_.pop_front();
    return out;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<T> items_;
};

struct Arrival {
  UserEvent event;
  Payload payload;
};
auto into(ArrivalQueue<Arrival>& inbox) {
  return [&inbox](const UserEvent& event, const Payload& payload) { inbox.add({event, payload}); };
}

// Two nodes that have met. Declare it after everything that the callbacks use.
struct NodePair {
  Embedded e;
  std::unique_ptr<Node> a, b;

  NodePair(Callbacks of_a, Callbacks of_b) {
    of_a.on_notice = Embedded::into(e.log_a).on_notice;
    of_b.on_notice = Embedded::into(e.log_b).on_notice;
    a = e.start_first(std::move(of_a));
    b = e.start_second(*a, std::move(of_b));
    REQUIRE(e.log_a.wait_for("alive", "n2"));
    REQUIRE(e.log_b.wait_for("joined"));
  }
};

Payload sample(std::size_t size) {
  std::string out(size, '\0');
  for (std::size_t i = 0; i < size; ++i) out[i] = static_cast<char>(i % 251);
  return make_payload(std::move(out));
}

}  // namespace

TEST_CASE("on_payload and on_event get events of every size") {
  ArrivalQueue<Arrival> all;
  ArrivalQueue<UserEvent> copies;
  NodePair pair({.on_payload = into(all)}, {.on_event = [&copies](const UserEvent& event) { copies.add(event); }});
  const Payload large = sample(100'000);
  pair.a->broadcast_shared("own", large);
  CHECK(all.next().payload == large);  // the same string
  CHECK(copies.next().payload == *large);

  pair.b->broadcast("other", *sample(513));
  const Arrival other = all.next();
  CHECK(other.event.member == "n2");
  CHECK(*other.payload == *sample(513));
  pair.a->propose_shared("agreed", sample(70'000));
  pair.b->propose_shared("agreed", sample(70'000));
  const Arrival agreed = all.next();
  CHECK(agreed.event.signers == std::vector<std::string>{"n1", "n2"});
  CHECK(*agreed.payload == *sample(70'000));

  pair.b->broadcast("small", *sample(512));
  const Arrival last = all.next();
  CHECK(last.event.payload.empty());
  CHECK(*last.payload == *sample(512));
  CHECK(copies.next().payload == *sample(513));
  pair.b->broadcast_shared("empty", nullptr);
  CHECK(all.next().payload->empty());
}

TEST_CASE("a message reaches one member, and its sender learns the result") {
  ArrivalQueue<Arrival> messages;
  ArrivalQueue<std::optional<std::string>> results;
  const SendDone done = [&results](const auto& failure) { results.add(failure); };
  NodePair pair({}, {.on_message = into(messages)});
  for (const std::size_t size : {0U, 5U, 100'000U}) {
    pair.a->send("n2", "job", *sample(size));
    const Arrival got = messages.next();
    CHECK(got.event.name == "job");
    CHECK(got.event.member == "n1");
    CHECK(*got.payload == *sample(size));
  }
  pair.b->send("n1", "unheard", "");
  CHECK(pair.e.log_a.of("message").empty());
  CHECK_THROWS_AS(pair.a->send("n9", "job", ""), Error);
  CHECK_THROWS_AS(pair.a->send("n2", "not a name", ""), Error);
  CHECK_THROWS_WITH(pair.a->send("n2", "job", std::string(limits::kLargePayload + 1, 'x')),
                    doctest::Contains("16 MiB"));

  pair.a->send_async("n2", "job", nullptr, done);
  CHECK_FALSE(results.next().has_value());
  pair.a->send_async("n9", "job", nullptr, done);
  test::check_message(results.next().value_or(""), {"n9"});
  pair.a->send_async("n9", "lost", nullptr);
  REQUIRE(pair.e.log_a.wait_for("note"));
  test::check_message(pair.e.log_a.of("note").at(0).reason, {"message lost has failed"});

  pair.b->close();
  CHECK_THROWS_WITH(pair.a->send("n2", "job", "", 50ms), doctest::Contains("may or may not"));
  CHECK_THROWS_AS(pair.b->send("n1", "job", ""), Error);
  CHECK_THROWS_AS(pair.b->send_async("n1", "job", nullptr, done), Error);
}

TEST_CASE("a callback can send a message but cannot wait, and closing a node ends a wait") {
  ArrivalQueue<Arrival> echoes;
  ArrivalQueue<bool> blocked;
  std::promise<void> release;
  std::atomic<Node*> server = nullptr;
  const auto serve = [&](const UserEvent& message, const Payload& payload) {
    if (message.name == "block") {
      blocked.add(true);
      return release.get_future().wait();
    }
    CHECK_THROWS_WITH(server.load()->send("n1", "echo", ""), doctest::Contains("send_async"));
    server.load()->send_async(message.id, "echo", payload);
  };
  NodePair pair({.on_message = into(echoes)}, {.on_message = serve});
  server = pair.b.get();
  pair.a->send("n2", "echo", *sample(2000));
  CHECK(*echoes.next().payload == *sample(2000));

  pair.a->send_async("n2", "block", nullptr);
  blocked.next();
  auto waiting = std::async(std::launch::async, [&pair] { pair.a->send("n2", "late", "", 1h); });
  CHECK(waiting.wait_for(50ms) == std::future_status::timeout);
  pair.a->close();
  CHECK_THROWS_WITH(waiting.get(), doctest::Contains("has ended"));
  release.set_value();
}

TEST_CASE("a Reply answers later and from another thread, once, and outlives its node") {
  ArrivalQueue<Reply> replies;
  NodePair pair({}, {.on_question = [&replies](const UserEvent& query, const Reply& reply) {
                  if (query.name == "now") return reply.answer(query.payload);
                  if (query.name == "throw") throw std::out_of_range("no answer");
                  replies.add(reply);
                }});
  const auto answer_after = [&](const std::function<void(const Reply&)>& act, bool large_answers = false) {
    auto answers = std::async(std::launch::async, [&] {
      return pair.a->query("later", "", {.names = {"n2"}, .large_answers = large_answers});
    });
    act(replies.next());
    return answers.get().answers.at(0);
  };
  const Answer twice = answer_after([](const Reply& reply) {
    reply.answer("first");
    reply.fail("second");
  });
  CHECK((twice.payload == "first" && !twice.failed));
  const Answer failed = answer_after([](const Reply& reply) { reply.fail("why"); });
  CHECK((failed.payload == "why" && failed.failed));
  CHECK(answer_after([](const Reply& /*dropped*/) {}).failed);
  CHECK_FALSE(answer_after([](const Reply& reply) { reply.decline(); }).payload.has_value());
  CHECK(pair.a->query("now", "echo", {.names = {"n2"}}).answers.at(0).payload == "echo");
  CHECK(pair.a->query("throw", "", {.names = {"n2"}}).answers.at(0).failed);

  const auto answer_much = [](const Reply& reply) { reply.answer(*sample(100'000)); };
  const Answer cut = answer_after(answer_much);
  CHECK((cut.truncated && cut.payload == *sample(limits::kAnswer)));
  const Answer whole = answer_after(answer_much, true);
  CHECK((!whole.truncated && whole.payload == *sample(100'000)));

  for (int i = 0; i < 2; ++i) CHECK(pair.b->query("later", "", {.timeout = 20ms, .names = {"n2"}}).answers.empty());
  pair.b->close();
  replies.next().answer("closed");
  pair.b.reset();
  replies.next().answer("destroyed");
}

TEST_CASE("member state is set, watched, read and deleted") {
  ArrivalQueue<StateUpdate> updates;
  NodePair pair({}, {.on_state = [&updates](const StateUpdate& update) { updates.add(update); }});
  const StateChanges first{{"load", "1"}, {"service/db", ""}, {"service/dbx", *sample(3000)}};
  pair.a->change_state(first);
  const StateUpdate update = updates.next();
  CHECK(update.member == "n1");
  CHECK(update.changes == first);
  CHECK(pair.b->state("n1", "service/db") == "");
  CHECK(pair.b->state(update.id, "load") == "1");
  CHECK_FALSE(pair.b->state("n1", "service/d").has_value());
  CHECK_FALSE(pair.b->state("n2", "load").has_value());
  CHECK_FALSE(pair.b->state("", "load").has_value());
  const std::vector<PublishedState> services = pair.b->states("service/");
  REQUIRE(services.size() == 1);
  CHECK(services[0].values.size() == 2);
  CHECK(services[0].values.at("service/dbx") == *sample(3000));

  CHECK_THROWS_AS(pair.a->change_state({{"load", "2"}, {"", "no key"}}), Error);
  CHECK_THROWS_AS(pair.a->set_state("huge", *sample(100'000)), Error);
  pair.a->delete_state("service/db");
  CHECK(updates.next().changes == StateChanges{{"service/db", std::nullopt}});
  CHECK(pair.b->states().at(0).version > services[0].version);
  CHECK(pair.e.log_a.of("state").empty());
  pair.b->close();
  CHECK(pair.b->state("n1", "load") == "1");
  CHECK_THROWS_AS(pair.b->set_state("late", ""), Error);
}

TEST_CASE("change_state returns when the change is stored, and throws if the write fails") {
  Embedded e;
  const auto node = e.start_first({});
  const auto count_up = [&node](const std::string& key) {
    for (int i = 0; i < 10; ++i) {
      node->set_state(key, std::to_string(i));
      if (node->state("n1", key) != std::to_string(i)) return false;
    }
    return true;
  };
  std::vector<std::future<bool>> writers;
  for (const char* key : {"a", "b", "c"}) writers.push_back(std::async(std::launch::async, count_up, key));
  for (auto& writer : writers) CHECK(writer.get());
  node->set_state("a", "9");  // needs no write

  const auto file = e.folder.path() / "n1" / "state";
  REQUIRE(std::filesystem::remove(file));
  std::filesystem::create_directories(file / "in the way");
  CHECK_THROWS_WITH(node->set_state("a", "lost"), doctest::Contains("the state was not changed"));
  CHECK(node->state("n1", "a") == "9");
  std::filesystem::rename(file, e.folder.path() / "moved");
  node->set_state("a", "stored");
  CHECK(test::slurp(file).find("stored") != std::string::npos);
}

// A broadcast is delivered to its sender within the call, unless it is deferred.
TEST_CASE("no callback runs inside a SendDone, or inside the first on_state after a restart") {
  Embedded e;
  std::promise<Node*> started;
  const std::shared_future<Node*> self = started.get_future();
  bool is_inside = false;
  ArrivalQueue<bool> nested;
  const auto broadcast = [&](const auto& /*news*/) {
    is_inside = true;
    self.get()->broadcast("inner", "");
    is_inside = false;
  };
  const auto on_event = [&](const UserEvent& /*event*/) { nested.add(is_inside); };
  std::unique_ptr<Node> node;
  SUBCASE("SendDone") {
    node = e.start_first({.on_event = on_event});
    node->send_async("n9", "job", nullptr, broadcast);
  }
  SUBCASE("on_state") {
    e.start_first({})->set_state("k", "v");
    NodeOptions options;
    options.directory = (e.folder.path() / "n1").string();
    options.bind = {"127.0.0.1:0"};
    node = Node::start(options, {.on_event = on_event, .on_state = broadcast});
  }
  started.set_value(node.get());
  CHECK_FALSE(nested.next());
}
