#include "embedded.h"

#include "node/io/runtime/event_name.h"
#include "services/admission/operations.h"
#include "services/federation/operations.h"
#include "services/state/state_change.h"
#include "services/succession/terms.h"
#include "services/views/view_notices.h"

#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <future>
#include <set>
#include <sstream>

using namespace quorumor;
using test::Embedded;
using test::holds_soon;
using test::NoticeLog;

namespace {

// Starts a program, which counts the sockets of `process`: a process id, or "self" for those that the program has got.
// This process cannot look at its own descriptors without a race, since the nodes' threads open and close them.
int sockets_of(const std::string& process) {
  FILE* const output = ::popen(("ls -l /proc/" + process + "/fd 2>/dev/null | grep -c socket:").c_str(), "r");
  REQUIRE(output != nullptr);
  int sockets = 0;
  const int fields = std::fscanf(output, "%d", &sockets);
  ::pclose(output);
  REQUIRE(fields == 1);
  return sockets;
}

}  // namespace

TEST_CASE("two embedded nodes see each other; one leaves and the other hears it") {
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a));
  const auto b = e.start_second(*a, Embedded::into(e.log_b));
  REQUIRE(e.log_a.wait_for("alive", "n2"));
  REQUIRE(e.log_b.wait_for("joined"));
  CHECK(holds_soon([&] { return a->stats().at("members_unconfirmed") == 0; }));
  const auto members = a->members();
  REQUIRE(members.size() == 2);
  CHECK(members[0].name == "n1");
  CHECK(members[0].self);
  CHECK(members[0].id == "01010101010101010101010101010101");
  CHECK(members[0].endpoints == a->endpoints());
  CHECK(members[1].name == "n2");
  CHECK_FALSE(members[1].self);
  CHECK(members[1].state == State::alive);
  CHECK(members[1].generation > 0);
  const auto stats = a->stats();
  CHECK(stats.at("members_alive") == 2);
  CHECK(stats.at("joined") == 1);
  CHECK(stats.at("epoch") == 1);
  CHECK(stats.at("streams_accepted") >= 1);
  CHECK(b->leave());
  CHECK(e.log_b.wait_for("leave_done"));
  CHECK(e.log_a.wait_for("left", "n2"));
  CHECK(b->leave());  // again: still true, at once
}

TEST_CASE("what a node says about itself reaches the others, and what cannot be a tag throws") {
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a));
  const auto b = e.start_second(*a, Embedded::into(e.log_b));
  const auto seen_by_b = [&b] { return b->members().size() == 2 ? b->members()[1].tags : b->members()[0].tags; };
  const std::map<std::string, std::string> tags{{"role", "web"}, {"weight", "3"}};
  a->set_tags(tags);
  CHECK(a->members()[0].tags == tags);
  CHECK(holds_soon([&] { return seen_by_b() == tags; }));
  CHECK_THROWS_AS(a->set_tags({{"no key", "x"}}), Error);
  CHECK_THROWS_AS(a->set_tags({{"role", std::string(600, 'x')}}), Error);
  CHECK(a->members()[0].tags == tags);
}

TEST_CASE("an error is an exception whose text says what to do") {
  NodeOptions options;
  options.directory = "/nonexistent/quorumor";
  options.bind = {"127.0.0.1:0"};
  std::string what;
  try {
    static_cast<void>(Node::start(options, {}));
  } catch (const Error& error) {
    what = error.what();
  }
  test::check_message(what, {"/nonexistent/quorumor", "quorumor node init"});
}

TEST_CASE("callbacks come on one thread, which is not the caller's") {
  Embedded e;
  std::mutex mutex;
  std::vector<std::thread::id> threads;
  const auto a = e.start_first(Callbacks{[&](const Notice& n) {
    {
      const std::lock_guard lock{mutex};
      threads.push_back(std::this_thread::get_id());
    }
    e.log_a.add(n);
  }});
  const auto b = e.start_second(*a, {});
  REQUIRE(e.log_a.wait_for("alive", "n2"));
  const std::lock_guard lock{mutex};
  for (const auto id : threads) {
    CHECK(id == threads.front());
    CHECK(id != std::this_thread::get_id());
  }
}

TEST_CASE("every method from any thread at once") {
  Embedded e;
  const auto a = e.start_first({});
  std::atomic<int> members = 0;
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back([&, i] {
      for (int n = 0; n < 50; ++n) {
        members += static_cast<int>(a->members().size());
        static_cast<void>(a->stats());
        if (i == 0 && n == 25) a->close();  // the others go on asking
        if (n % 10 == 0) a->join({"127.0.0.1:1"});
      }
    });
  }
  for (std::thread& t : threads) t.join();
  CHECK(members == 200);
  CHECK(a->endpoints().size() == 1);
}

TEST_CASE("from a callback: queries, leave refuses to wait for itself, close only begins the end") {
  Embedded e;
  std::unique_ptr<Node> a;
  std::promise<void> ready;
  const std::shared_future<void> is_ready = ready.get_future().share();
  std::promise<std::size_t> seen;
  std::atomic<int> calls = 0;
  a = e.start_first(Callbacks{[&](const Notice&) {
    if (++calls > 1) return;
    is_ready.wait();
    const auto before = std::chrono::steady_clock::now();
    const bool left = a->leave(std::chrono::minutes{10}) || std::chrono::steady_clock::now() - before > 300s;
    const std::size_t members = a->members().size() + a->endpoints().size() + a->stats().count("health");
    a->close();
    a->close();
    seen.set_value(left ? 0 : members);
  }});
  ready.set_value();
  CHECK(seen.get_future().get() == 3);
  a->close();
  CHECK(calls == 1);
  CHECK(a->members().size() == 1);  // what was last known
}

TEST_CASE("from a callback: tags and a renewal follow once it has returned; what is refused is said") {
  Embedded e;
  std::unique_ptr<Node> a;
  std::promise<void> ready;
  const std::shared_future<void> is_ready = ready.get_future().share();
  std::atomic<bool> has_thrown = false;
  Callbacks callbacks = Embedded::into(e.log_a);
  callbacks.on_event = [&](const UserEvent& event) {
    is_ready.wait();
    a->set_tags({{"role", event.payload}});
    a->renew();  // there is nothing newer
    try {
      a->set_tags({{"no key", "x"}});
    } catch (const Error&) {
      has_thrown = true;
    }
  };
  a = e.start_first(std::move(callbacks));
  ready.set_value();
  a->broadcast("role", "web");
  CHECK(holds_soon([&] { return a->members()[0].tags == std::map<std::string, std::string>{{"role", "web"}}; }));
  CHECK(e.log_a.wait_for("error"));
  CHECK(has_thrown);
}

TEST_CASE("no program that the application starts gets a socket of the node") {
  const int inherited = sockets_of("self");  // from the program that runs this test
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a), true);
  const auto b = e.start_second(*a, Embedded::into(e.log_b));
  REQUIRE(e.log_b.wait_for("joined"));
  CHECK(sockets_of(std::to_string(::getpid())) >= inherited + 5);      // UDP and TCP of both, and the admin socket
  CHECK(holds_soon([&] { return sockets_of("self") == inherited; }));  // a stream may be half opened: close_on_exec.h
}

TEST_CASE("destroyed from its own callback") {
  Embedded e;
  std::unique_ptr<Node> a;
  std::promise<void> ready;
  const std::shared_future<void> is_ready = ready.get_future().share();
  std::promise<void> gone;
  a = e.start_first(Callbacks{[&, once = std::make_shared<std::atomic<bool>>(false)](const Notice&) {
    if (once->exchange(true)) return;
    is_ready.wait();
    a.reset();
    gone.set_value();
  }});
  ready.set_value();
  gone.get_future().wait();
  CHECK(a == nullptr);
}

TEST_CASE("a callback that throws harms nobody, and the application hears of it") {
  Embedded e;
  Callbacks callbacks;
  callbacks.on_notice = [&](const Notice& n) {
    e.log_a.add(n);
    if (n.kind != "error" || n.reason.find("on_notice") != std::string::npos) throw std::runtime_error("bad notice");
  };
  callbacks.on_event = [](const UserEvent&) { throw std::out_of_range("bad event"); };
  const auto a = e.start_first(std::move(callbacks));
  const auto b = e.start_second(*a, Embedded::into(e.log_b));
  CHECK(e.log_a.wait_for("alive", "n2"));
  CHECK(e.log_b.wait_for("joined"));
  a->broadcast("x", "");
  a->broadcast("y", "");
  const auto stats = a->stats();              // behind both
  CHECK(stats.at("callback_failures") >= 5);  // joined, alive, the error about them, and two events
  const auto errors = e.log_a.of("error");
  REQUIRE(errors.size() == 2);  // each mistake once
  test::check_message(errors[0].reason, {"on_notice", "bad notice"});
  test::check_message(errors[1].reason, {"on_event", "bad event"});
}

TEST_CASE("join takes all or none, and says which one is wrong") {
  Embedded e;
  const auto a = e.start_first({});
  NodeOptions options;
  options.directory = test::make_node(e.folder, "n2", 2).string();
  options.bind = {"127.0.0.1:0"};
  options.join = {"127.0.0.1:1"};  // nobody there
  options.preset = NodeOptions::Preset::local;
  const auto b = Node::start(options, Embedded::into(e.log_b));
  std::string what;
  try {
    b->join({a->endpoints().at(0), "junk:"});
  } catch (const Error& error) {
    what = error.what();
  }
  test::check_message(what, {"NodeOptions::join", "'junk:'", "nothing was joined"});
  b->join(a->endpoints());
  CHECK(e.log_b.wait_for("joined"));
}

TEST_CASE("a renewed credential is taken without a restart; a bad one changes nothing") {
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a));
  REQUIRE(e.log_a.wait_for("joined"));
  const auto incarnation = a->members().at(0).incarnation;
  e.install_newer_credential();
  a->renew();
  CHECK(a->members().at(0).zone == "renewed");
  CHECK(a->members().at(0).incarnation > incarnation);
  std::filesystem::remove(e.folder.path() / "n1" / "credential");
  CHECK_THROWS_AS(a->renew(), Error);
  CHECK(a->members().at(0).zone == "renewed");
}

TEST_CASE("what a program reads names the fields that it sets, not the flags of an agent") {
  Embedded e;
  NodeOptions good;
  good.directory = test::make_node(e.folder, "n1", 1).string();
  good.bind = {"127.0.0.1:0"};
  good.join = {"127.0.0.1:1"};
  struct Case {
    const char* field;
    std::function<void(NodeOptions&)> spoil;
  };
  const Case cases[] = {
      {"NodeOptions::bind", [](NodeOptions& o) { o.bind = {""}; }},
      {"NodeOptions::bind", [](NodeOptions& o) { o.bind = {"7947"}; }},
      {"NodeOptions::advertise", [](NodeOptions& o) { o.advertise = "0.0.0.0:1"; }},
      {"NodeOptions::advertise", [](NodeOptions& o) { o.advertise = "no thing"; }},
      {"NodeOptions::join", [](NodeOptions& o) { o.join = {"no thing"}; }},
      {"NodeOptions::join", [](NodeOptions& o) { o.join.clear(); }},
      {"NodeOptions::bootstrap", [](NodeOptions& o) { o.join.clear(), o.bootstrap = true; }},
  };
  for (const Case& c : cases) {
    CAPTURE(c.field);
    NodeOptions options = good;
    c.spoil(options);
    std::string what;
    try {
      static_cast<void>(Node::start(options, {}));
    } catch (const Error& error) {
      what = error.what();
    }
    CAPTURE(what);
    CHECK(what.find(c.field) != std::string::npos);
    for (const char* flag : {"--bind", "--advertise", "--join", "--bootstrap"}) {
      CHECK(what.find(flag) == std::string::npos);
    }
  }
}

TEST_CASE("the header names every kind of notice, and none that does not exist") {
  std::string text = test::slurp(QUORUMOR_SOURCE_DIR "/include/quorumor/notices.h");
  const std::size_t begin = text.find("// A change or a problem that this node reports");
  const std::size_t end = text.find("struct Notice {");
  REQUIRE(begin < end);
  text = text.substr(begin, end - begin);
  std::set<std::string> documented;
  std::istringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("//   ") || line.starts_with("//    ")) continue;
    // The words before the first gap of two spaces.
    std::istringstream words{line.substr(5, line.find("  ", 5) - 5)};
    for (std::string word; words >> word;) documented.insert(word);
  }
  std::set<std::string> real{
      "note", "error", "stopped", event_name(kViewAlarm), event_name(kAdmissionAlarm), event_name(kChecksNotice)};
  for (const auto kind : {kTermNotice, kTermAlarm, kPoolTermNotice, kPoolAlarm}) real.insert(event_name(kind));
  for (const auto kind : {kAdmissionNotice, kAdmissionRefusedNotice}) real.insert(event_name(kind));
  for (int i = 0; i <= static_cast<int>(Event::Kind::member_cloned); ++i) {
    const auto kind = static_cast<Event::Kind>(i);
    if (kind != Event::Kind::user_event) real.insert(event_name(kind));
  }
  real.insert({"access_refused", "signers_awaited", "rotation_overdue", "missed"});
  CHECK(documented == real);
  std::set<std::string> enumerated;
  for (std::size_t i = 1; i <= real.size(); ++i) enumerated.insert(to_string(static_cast<NoticeKind>(i)));
  CHECK(enumerated == real);
}

TEST_CASE("after close no callback comes") {
  Embedded e;
  const auto a = e.start_first(Embedded::into(e.log_a));
  REQUIRE(e.log_a.wait_for("joined"));
  a->close();
  const std::size_t before = e.log_a.size();
  a->close();
  CHECK_FALSE(a->leave(std::chrono::milliseconds{10}));
  a->join({"127.0.0.1:1"});
  CHECK(e.log_a.size() == before);
}

TEST_CASE("the words for states") {
  CHECK(std::string{to_string(State::alive)} == "alive");
  CHECK(std::string{to_string(State::suspect)} == "suspect");
  CHECK(std::string{to_string(State::unreachable)} == "unreachable");
  CHECK(std::string{to_string(State::dead)} == "dead");
  CHECK(std::string{to_string(State::left)} == "left");
  CHECK(std::string{to_string(State::evicted)} == "evicted");
  CHECK(std::string{to_string(State::unconfirmed)} == "unconfirmed");
}
