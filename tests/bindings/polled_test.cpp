// The parts of the C++ interface that the other languages build on: polling, settings, the log and the fork rules.
#include "node/embed/embedded.h"
#include "node/embed/mailbox.h"
#include "node/embed/node_log.h"
#include "node/embed/node_settings.h"

#include <poll.h>
#include <sys/wait.h>

#include <set>

namespace quorumor::test {
namespace {

bool is_readable(int descriptor, int timeout_ms = 0) {
  pollfd watched{descriptor, POLLIN, 0};
  return ::poll(&watched, 1, timeout_ms) == 1;
}

NodeOptions polled_options(TemporaryFolder& folder) {
  NodeOptions options;
  options.directory = make_node(folder, "n1", 1, {"keymaster"}).string();
  options.bind = {"127.0.0.1:0"};
  options.bootstrap = true;
  options.polled = true;
  return options;
}

void dispatch_until(Node& node, const std::function<bool()>& is_done) {
  while (!is_done()) {
    REQUIRE(is_readable(node.descriptor(), 60'000));
    REQUIRE(node.dispatch());
  }
}

}  // namespace

TEST_CASE("a mailbox is readable exactly while calls wait, and after its end") {
  std::vector<std::string> kinds;
  Mailbox mailbox({.on_notice = [&](const Notice& notice) {
    if (notice.kind == "bad") throw std::logic_error("bad");
    kinds.push_back(notice.kind);
  }});
  CHECK_FALSE(is_readable(mailbox.descriptor()));
  for (const char* kind : {"a", "bad", "b"}) {
    Notice notice;
    notice.kind = kind;
    mailbox.queueing().on_notice(notice);
  }
  CHECK(mailbox.dispatch(1));
  CHECK_THROWS_AS(mailbox.dispatch(5), std::logic_error);
  CHECK(is_readable(mailbox.descriptor()));
  CHECK(mailbox.dispatch(5));
  CHECK(kinds == std::vector<std::string>{"a", "b"});
  CHECK_FALSE(is_readable(mailbox.descriptor()));
  mailbox.end();
  CHECK(is_readable(mailbox.descriptor()));
  CHECK_FALSE(mailbox.dispatch(5));
}

TEST_CASE("a flood of state displaces no notice, and each gap is reported in its place") {
  std::string order;
  Mailbox mailbox({.on_notice = [&](const Notice&) { order += "n"; },
                   .on_state = [&](const StateUpdate&) { order += "s"; },
                   .on_overflow = [&](std::uint64_t dropped) { order += std::to_string(dropped); }});
  const Callbacks node = mailbox.queueing();
  const StateUpdate large{"n1", "", {{"key", std::string(Mailbox::kBytesMax * 2 / 5, 'x')}}};
  for (int i = 0; i < 5; ++i) node.on_state(large);
  node.on_notice({});
  node.on_state(large);
  mailbox.dispatch(100);
  node.on_state(large);
  mailbox.dispatch(100);
  CHECK(order == "ss3n1s");
}

TEST_CASE("without on_overflow, a gap is an error notice") {
  std::size_t count = 0;
  Notice last;
  Mailbox mailbox({.on_notice = [&](const Notice& notice) { ++count, last = notice; }});
  const Callbacks node = mailbox.queueing();
  for (std::size_t i = 0; i < Mailbox::kCallsMax + 7; ++i) node.on_notice({});
  mailbox.dispatch(2 * Mailbox::kCallsMax);
  CHECK(count == Mailbox::kCallsMax + 1);
  CHECK(last.kind == "error");
  CHECK(last.reason.starts_with("7 callbacks"));
}

TEST_CASE("a flood of other notices does not displace the notice `missed`") {
  Notice last;
  Mailbox mailbox({.on_notice = [&](const Notice& notice) { last = notice; }});
  const Callbacks node = mailbox.queueing();
  for (std::size_t i = 0; i < Mailbox::kCallsMax; ++i) node.on_notice({});
  Notice missed;
  missed.type = NoticeKind::missed;
  node.on_notice(missed);
  mailbox.dispatch(2 * Mailbox::kCallsMax);
  CHECK(last.type == NoticeKind::missed);
}

TEST_CASE("settings replace the preset's values") {
  Config config = Config::lan();
  REQUIRE(apply_settings({{"probe_interval", " 1.5 s"}, {"members_max", "1_000"}, {"stream_probe", "No"}}, config));
  CHECK(config.probe_interval == 1500ms);
  CHECK(config.members_max == 1000);
  CHECK_FALSE(config.stream_probe);
  CHECK(apply_settings({{"members_max", "18446744073709551615"}}, config).error().is_usage());
}

TEST_CASE("the log filters by level, limits each kind, and keeps text on one line") {
  std::vector<std::string> lines;
  NodeLog log("", LogEntry::Level::info, [&](const LogEntry& entry) { lines.push_back(entry.message); });
  log.write({.level = LogEntry::Level::debug, .kind = "a", .message = "hidden"}, Instant{});
  for (int i = 0; i < 13; ++i) log.write({.kind = "a", .message = "x\ny"}, Instant{});
  log.write({.kind = "b", .message = "later"}, Instant{10s});
  REQUIRE(lines.size() == 12);
  CHECK(lines[0] == "x?y");
  CHECK(lines[10] == "3 more lines of the kind a were left out");
}

TEST_CASE("a polled node runs every callback on the dispatching thread") {
  TemporaryFolder folder;
  std::set<std::string> seen;
  const auto see = [&seen, own = std::this_thread::get_id()](const std::string& what) {
    CHECK(std::this_thread::get_id() == own);
    seen.insert(what);
  };
  auto node = Node::start(polled_options(folder), {.on_notice = [&](const Notice& notice) { see(notice.kind); },
                                                   .on_event = [&](const UserEvent& event) { see(event.payload); },
                                                   .on_query =
                                                       [&](const UserEvent& query) {
                                                         see(query.name);
                                                         return std::optional<std::string>("answer");
                                                       },
                                                   .on_log = [&](const LogEntry& entry) { see("log " + entry.kind); }});
  dispatch_until(*node, [&] { return seen.contains("joined") && seen.contains("log joined"); });
  node->broadcast("e", "payload");
  node->send_async("nobody", "m", nullptr, [&](const auto& failure) { see(failure ? "failed" : "sent"); });
  Answers answers;
  std::thread asker([&] { answers = node->query("question", ""); });
  dispatch_until(*node,
                 [&] { return seen.contains("payload") && seen.contains("failed") && seen.contains("question"); });
  asker.join();
  REQUIRE(answers.answers.size() == 1);
  CHECK(answers.answers[0].payload == "answer");
  node->close();
  CHECK_FALSE(node->dispatch(1000));
}

TEST_CASE("a polled callback may destroy its node") {
  TemporaryFolder folder;
  std::unique_ptr<Node> node;
  node = Node::start(polled_options(folder), {.on_notice = [&](const Notice&) { node.reset(); }});
  REQUIRE(is_readable(node->descriptor(), 60'000));
  CHECK_FALSE(node->dispatch());
  CHECK(node == nullptr);
}

TEST_CASE("a child of fork() cannot use the node, and can destroy it") {
  Embedded e;
  auto node = e.start_first({});
  CHECK_THROWS_AS(node->descriptor(), UsageError);
  const pid_t child = ::fork();
  if (child == 0) {
    try {
      node->members();
    } catch (const Error&) {
      node.reset();
      ::_exit(0);
    }
    ::_exit(1);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
  CHECK(node->members().size() == 1);
}

}  // namespace quorumor::test
