// Real programs: what they get, and that the worst of them cost the caller nothing.
#include "agent/handlers/handler_runner.h"

#include "agent/handlers/lane.h"
#include "agent/handlers/payload_budget.h"
#include "samples.h"
#include "services/messages/operations.h"
#include "services/state/state_change.h"

#include <doctest/doctest.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <mutex>
#include <thread>

using namespace quorumor;
using End = HandlerReport::End;

namespace {

constexpr Duration kHandlerWait = 60s;

Handler shell(const char* on, const std::string& line, Duration timeout = 30s) {
  return {{parse_trigger(on).value()}, {"/bin/sh", "-c", line}, timeout};
}

struct Lab {
  std::mutex mutex;
  std::vector<HandlerReport> reports;
  std::map<std::uint8_t, std::shared_ptr<AnswerShare>> shares;
  HandlerRunner runner{[this](const HandlerReport& report) {
    const std::lock_guard lock{mutex};
    reports.push_back(report);
  }};

  explicit Lab(std::vector<Handler> handlers) { runner.replace(std::move(handlers)); }
  bool offer(const Report& event, const char* member = nullptr) {
    const auto about = member != nullptr ? std::optional(HandlerMember{member, "192.0.2.1"}) : std::nullopt;
    return runner.offer(occasion_of(event, about));
  }
  std::shared_ptr<ServedCall> call(const char* name, const char* payload = "", std::uint8_t caller = 1) {
    Delivery asked = user_news(name, payload);
    asked.kind = kCallNotice;
    asked.id[0] = std::byte{caller};
    asked.ttl = 1h;
    auto& share = shares[caller];
    if (!share) share = std::make_shared<AnswerShare>(std::make_shared<CallAccount>(), 32 << 20);
    auto served = std::make_shared<ServedCall>(share);
    CHECK(runner.offer(occasion_of(asked, std::nullopt), served));
    return served;
  }
  void wait_for_runs(std::uint64_t count) const {
    const auto until = std::chrono::steady_clock::now() + kHandlerWait;
    while (runner.counters().runs < count && std::chrono::steady_clock::now() < until) std::this_thread::yield();
    REQUIRE(runner.counters().runs >= count);
  }
  // The answers to calls, and a "-" for each that has not run.
  std::string answers() {
    runner.finish(kHandlerWait);
    std::string out;
    for (const HandlerReport& report : reports) out += report.not_run ? "-" : report.answer.text;
    return out;
  }
  // What the only program has printed.
  std::string output() {
    runner.finish(kHandlerWait);
    REQUIRE(reports.size() == 1);
    return reports.front().output;
  }
};

// A zombie has ended too: its new parent may not have come to it yet.
bool ends_soon(pid_t process) {
  const auto until = std::chrono::steady_clock::now() + kHandlerWait;
  while (std::chrono::steady_clock::now() < until) {
    std::ifstream status("/proc/" + std::to_string(process) + "/stat");
    std::string state;
    for (int i = 0; i < 3; ++i) status >> state;
    if (state.empty() || state == "Z") return true;
    std::this_thread::yield();
  }
  return false;
}

std::filesystem::path fresh_directory() {
  std::string name = (std::filesystem::temp_directory_path() / "handlers-XXXXXX").string();
  REQUIRE(::mkdtemp(name.data()) != nullptr);
  return name;
}

}  // namespace

TEST_CASE("a program gets its input, the environment, three descriptors and default signals") {
  ::signal(SIGUSR1, SIG_IGN);
  Lab lab({shell("user:deploy", "cat; echo $SERF_EVENT $SERF_USER_EVENT; ls /proc/$$/fd; kill -USR1 $$")});
  lab.offer(user_news("deploy", "v1"));
  CHECK(lab.output() == "v1 | user deploy | 0 | 1 | 2");
  CHECK(lab.reports.front().text.find("'sh' for user:deploy from n2: ended by signal " + std::to_string(SIGUSR1)) == 0);
  CHECK(lab.runner.counters().runs == 1);
  CHECK(lab.runner.counters().failures == 1);
  ::signal(SIGUSR1, SIG_DFL);
}

TEST_CASE("a program that fails, and one that cannot start, are reported") {
  Lab lab({shell("dead", "echo no >&2; exit 3"), {{parse_trigger("left").value()}, {"/nowhere/program"}, 30s}});
  lab.offer(member_news(Event::Kind::member_dead, "n5"), "n5");
  lab.runner.finish(kHandlerWait);
  REQUIRE(lab.reports.size() == 1);
  CHECK(lab.reports[0].end == End::failed);
  CHECK(lab.reports[0].text.find("'sh' for member-failed: exit code 3 after ") == 0);
  Lab other({{{parse_trigger("left").value()}, {"/nowhere/program"}, 30s}});
  other.offer(member_news(Event::Kind::member_left, "n5"), "n5");
  other.runner.finish(kHandlerWait);
  REQUIRE(other.reports.size() == 1);
  CHECK(other.reports[0].text == "'program' for member-leave: cannot start: No such file or directory");
  CHECK(other.runner.counters().failures == 1);
}

TEST_CASE("a program that hangs is killed with all that it started") {
  const auto directory = fresh_directory();
  Lab lab({shell("user", "sleep 1000 & echo $! > " + (directory / "pid").string() + "; wait", 500ms)});
  lab.offer(user_news("deploy", ""));
  lab.runner.finish(kHandlerWait);
  REQUIRE(lab.reports.size() == 1);
  CHECK(lab.reports[0].end == End::timed_out);
  CHECK(lab.reports[0].text == "'sh' for user:deploy from n2: killed after its time limit of 500ms");
  CHECK(lab.runner.counters().timeouts == 1);
  pid_t sleeper = 0;
  std::ifstream(directory / "pid") >> sleeper;
  REQUIRE(sleeper > 0);
  CHECK(ends_soon(sleeper));
  std::filesystem::remove_all(directory);
}

TEST_CASE("of ten megabytes of output the end is kept") {
  Lab lab({shell("user", "head -c 10000000 /dev/zero | tr '\\0' x; echo; echo end")});
  lab.offer(user_news("deploy", ""));
  const std::string output = lab.output();
  CHECK(output.size() <= HandlerRunner::kOutputKept + 2);
  CHECK(output.substr(output.size() - 7) == "x | end");
}

TEST_CASE("a flood of events into a program that hangs: the caller never waits, and only a query is dropped") {
  Lab lab({shell("*", "sleep 1000")});
  const auto began = std::chrono::steady_clock::now();
  lab.offer(user_news("deploy", "v1"));
  while (lab.runner.counters().runs == 0) std::this_thread::yield();
  for (std::size_t i = 0; i < HandlerRunner::kWaitingBeforeQuery; ++i) lab.offer(user_news("deploy", "v1"));
  Delivery query = query_news("load");
  CHECK_FALSE(lab.offer(query));
  for (std::size_t i = 0; i < HandlerRunner::kWaiting; ++i) lab.offer(user_news("deploy", "v1"));
  CHECK(lab.runner.counters().events_dropped == 1);
  CHECK(lab.offer(member_news(Event::Kind::member_dead, "n5"), "n5"));
  lab.runner.finish(Duration{});  // kills it
  CHECK(std::chrono::steady_clock::now() - began < 20s);
}

TEST_CASE("waiting calls, and the queries of another member, leave room for a query") {
  Lab lab({shell("query", "sleep 1000")});
  for (std::size_t i = 0; i < 2 * HandlerRunner::kWaitingBeforeQuery; ++i) lab.call("load");
  Delivery asked = query_news("load");
  for (std::size_t i = 0; i < HandlerRunner::kWaitingBeforeQuery; ++i) CHECK(lab.offer(asked));
  CHECK_FALSE(lab.offer(asked));
  asked.id[0] = std::byte{2};
  CHECK(lab.offer(asked));
  lab.runner.finish(Duration{});
}

TEST_CASE("one sender's messages do not delay another's") {
  const std::string go = (fresh_directory() / "go").string();
  Lab lab({shell("message", "until [ -e " + go + " ]; do sleep 0.01; done; ! grep -q quiet")});
  Delivery busy = user_news("m", "busy"), quiet = user_news("m", "quiet");
  busy.kind = quiet.kind = kMessageNotice;
  quiet.id[0] = std::byte{2};
  REQUIRE(lab.offer(busy));
  lab.wait_for_runs(1);
  for (int i = 0; i < 1000; ++i) REQUIRE(lab.offer(busy));
  REQUIRE(lab.offer(quiet));
  std::ofstream(go) << "now";
  lab.wait_for_runs(Lane::Queue::kOrderedBeforeMessageMax + 5);
  CHECK(lab.runner.counters().failures == 1);
  lab.runner.finish(Duration{});
}

TEST_CASE("a query does not start after its timeout, and such queries leave room for a new one") {
  const std::string go = (fresh_directory() / "go").string();
  Lab lab({shell("query", "until [ -e " + go + " ]; do sleep 0.01; done; printf $SERF_QUERY_NAME")});
  lab.offer(query_news("a"));
  lab.wait_for_runs(1);
  for (std::size_t i = 0; i < HandlerRunner::kWaitingBeforeQuery; ++i) CHECK(lab.offer(query_news("late", 0ms)));
  CHECK(lab.offer(query_news("b")));
  CHECK(lab.offer(query_news("late", 0ms)));
  std::ofstream(go) << "now";
  lab.runner.finish(kHandlerWait);
  CHECK(lab.runner.counters().runs == 2);
  CHECK(lab.runner.counters().events_dropped == HandlerRunner::kWaitingBeforeQuery + 1);
}

TEST_CASE("a waiting call goes to the most specific handler that a reload has added") {
  const std::string go = (fresh_directory() / "go").string();
  Lab lab({shell("call:pay", "until [ -e " + go + " ]; do sleep 0.01; done")});
  lab.call("pay");
  lab.wait_for_runs(1);
  lab.call("pay");
  lab.runner.replace({shell("*", "true"), shell("call", "printf new")});
  lab.wait_for_runs(3);
  std::ofstream(go) << "now";
  CHECK(lab.answers() == "new");
}

TEST_CASE("a new handler gets the present members in place of the joins that wait") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string(), log = (directory / "log").string();
  const Handler old = shell("member-join", "until [ -e " + go + " ]; do sleep 0.01; done; cut -f1 >> " + log + ".old");
  Lab lab({old});
  lab.offer(member_news(Event::Kind::member_alive, "a"), "a");
  lab.wait_for_runs(1);
  lab.offer(member_news(Event::Kind::member_alive, "b"), "b");
  lab.runner.replace({old, shell("*", "cut -f1 >> " + log + ".new")});
  for (const char* name : {"a", "b"}) {
    Occasion join = occasion_of(member_news(Event::Kind::member_alive, name), HandlerMember{name, "192.0.2.1"});
    join.audience = Audience::new_handlers;
    lab.runner.offer(join);
  }
  std::ofstream(go) << "now";
  lab.runner.finish(kHandlerWait);
  for (const char* suffix : {".old", ".new"}) {
    std::string seen;
    std::getline(std::ifstream(log + suffix), seen, '\0');
    CHECK(seen == "a\nb\n");
  }
  std::filesystem::remove_all(directory);
}

TEST_CASE("a delayed event lets other runs pass, but no later event of its sender") {
  Lane lane;
  std::set<std::uint64_t> delayed{1};
  const auto take = [&] {
    const auto run = lane.take([&delayed](std::uint64_t number) { return delayed.contains(number); });
    return run ? run->event.topic() : "";
  };
  Delivery other = user_news("other", "");
  other.id[0] = std::byte{2};
  lane.add({user_news("first", ""), nullptr, nullptr, 1});
  lane.add({user_news("second", ""), nullptr, nullptr, 2});
  lane.add({other, nullptr, nullptr, 3});
  lane.add({query_news("query"), nullptr});
  for (const char* topic : {"other", "query", ""}) CHECK(take() == topic);
  delayed.clear();
  for (const char* topic : {"first", "second", ""}) CHECK(take() == topic);
}

TEST_CASE("callers take turns at a handler, and calls that are withdrawn or over their share do not start") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string();
  Lab lab({shell("call", "until [ -e " + go + " ]; do sleep 0.01; done; cat")});
  const auto first = lab.call("get", "a");
  lab.wait_for_runs(1);
  const auto second = lab.call("get", "b");
  lab.call("get", "c");
  lab.call("get", "X", 2);
  lab.call("get", "Y", 2);
  std::string expected = "aXbYc";
  SUBCASE("all are wanted") {}
  SUBCASE("a cancellation") {
    second->abandon();
    expected = "aX-Yc";
  }
  SUBCASE("a leave") {
    first->withdraw();
    second->withdraw();
    lab.runner.on_calls_changed(WatchCalls::Change::withdrawn);
    expected = "-aXcY";
  }
  SUBCASE("a full share") {
    {
      const CallCharge unsent = lab.shares.at(1)->charge(limits::kLargePayload);
      std::ofstream(go) << "now";
      lab.wait_for_runs(3);
    }
    lab.runner.on_calls_changed(WatchCalls::Change::room);
    expected = "aXYbc";
  }
  std::ofstream(go) << "now";
  CHECK(lab.answers() == expected);
  std::filesystem::remove_all(directory);
}

TEST_CASE("a waiting call runs once although a reload makes its handler less specific") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string();
  const std::string script = "until [ -e " + go + " ]; do sleep 0.01; done; cat";
  Lab lab({shell("call:pay", script)});
  lab.call("pay", "a");
  lab.wait_for_runs(1);
  lab.call("pay", "b");
  lab.runner.replace({shell("call", script)});
  std::ofstream(go) << "now";
  CHECK(lab.answers() == "ab");
  CHECK(lab.runner.counters().runs == 2);
  std::filesystem::remove_all(directory);
}

TEST_CASE("a call's answer has standard error only after a failure, and no report repeats an answer") {
  struct Row {
    const char *line, *answer, *logged;
  };
  const Row rows[] = {
      {"printf err >&2; printf out", "out", "err"},
      {"printf err >&2; printf out; false", "outerr", ""},
      {"head -c 200000 /dev/zero | tr '\\0' '\\n' >&2; printf out", "out", ""},  // more than a pipe holds
      {"sleep 1 >&- & printf out", "out", ""},
  };
  for (const Row& row : rows) {
    CAPTURE(std::string(row.line));
    Lab lab({shell("call:get", row.line)});
    lab.call("get");
    CHECK(lab.answers() == row.answer);
    CHECK(lab.output() == row.logged);
    CHECK(lab.reports.front().text.ends_with("ms"));
  }
}

TEST_CASE("the most specific handler answers a call, and the others run too") {
  std::vector<Handler> handlers;
  for (const char* on : {"*", "query", "call", "query:pay", "call:pay"}) {
    CAPTURE(on);
    std::vector<Handler> all = handlers;
    all.push_back(shell(on, "printf no; false"));
    Lab lab(all);
    lab.call("pay");
    CHECK(lab.answers() == "no");
    CHECK(lab.runner.counters().runs == all.size());
    const auto frees_slot = [](const HandlerReport& report) { return report.query && !report.keeps_slot; };
    CHECK(std::ranges::count_if(lab.reports, frees_slot) == 1);
    CHECK(frees_slot(lab.reports.back()));
    std::set<std::string> log_keys;
    for (const HandlerReport& report : lab.reports) log_keys.insert(report.log_key);
    CHECK(log_keys.size() == all.size());
    handlers.push_back(shell(on, "printf seen"));
  }
}

TEST_CASE("events about members that wait become one run of each kind, in order; user events keep runs of their own") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string(), log = (directory / "log").string();
  Lab lab({shell("*", "until [ -e " + go + " ]; do sleep 0.01; done; (echo $SERF_EVENT; cut -f1) | tr '\\n' ' ' >> " +
                          log)});
  lab.offer(user_news("first", "0"));                                 // it runs until `go` is there
  while (lab.runner.counters().runs == 0) std::this_thread::yield();  // a real program is being started
  for (const char* name : {"a", "b"}) lab.offer(member_news(Event::Kind::member_alive, name), name);
  lab.offer(user_news("deploy", "1"));
  lab.offer(member_news(Event::Kind::member_alive, "c"), "c");
  lab.offer(member_news(Event::Kind::member_dead, "a"), "a");
  lab.offer(member_news(Event::Kind::member_alive, "a"), "a");
  std::ofstream(go) << "now";
  lab.runner.finish(kHandlerWait);
  std::string all;
  std::getline(std::ifstream(log), all);
  CHECK(all == "user 0 member-join a b c user 1 member-failed a member-join a ");
  CHECK(lab.runner.counters().events_dropped == 0);
  std::filesystem::remove_all(directory);
}

TEST_CASE("handlers can be replaced while one runs") {
  Lab lab({shell("user", "sleep 1000"), shell("dead", "true")});
  lab.offer(user_news("deploy", ""));
  while (lab.runner.counters().runs == 0) std::this_thread::yield();
  CHECK(lab.runner.is_wanted(user_news("deploy", "")));
  lab.runner.replace({shell("dead", "echo new")});
  CHECK_FALSE(lab.runner.is_wanted(user_news("deploy", "")));
  lab.offer(member_news(Event::Kind::member_dead, "n5"), "n5");
  lab.runner.finish(kHandlerWait);
  REQUIRE(lab.reports.size() == 2);
  CHECK(lab.reports[0].output == "new");
  CHECK(lab.reports[1].text == "'sh' for user:deploy from n2: killed, because the agent ends");
}

TEST_CASE("an edited handler takes over what waits, and never runs beside the program that it replaces") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string(), log = (directory / "log").string();
  Lab lab({shell("user", "until [ -e " + go + " ]; do sleep 0.01; done; echo old >> " + log), shell("dead", "true")});
  for (int i = 0; i < 3; ++i) lab.offer(user_news("deploy", ""));
  while (lab.runner.counters().runs == 0) std::this_thread::yield();
  lab.runner.replace({shell("user", "echo new >> " + log)});
  CHECK_FALSE(lab.runner.is_idle());
  std::ofstream(go) << "now";
  lab.runner.finish(kHandlerWait);
  CHECK(lab.runner.is_idle());
  std::ifstream in(log);
  const std::string all{std::istreambuf_iterator<char>(in), {}};
  CHECK(all == "old\nnew\nnew\n");
  CHECK(lab.runner.counters().events_dropped == 0);
  std::filesystem::remove_all(directory);
}

TEST_CASE("what is killed at the end or never run is reported, and who asked gets an answer") {
  Lab lab({shell("user", "sleep 1000"), shell("query", "sleep 1000")});
  for (int i = 0; i < 3; ++i) lab.offer(user_news("deploy", ""));
  Delivery query = query_news("load");
  for (int i = 0; i < 2; ++i) lab.offer(query);
  while (lab.runner.counters().runs < 2) std::this_thread::yield();
  lab.runner.finish(Duration{});
  const auto count = [&](std::string_view text, bool of_query) {
    return std::count_if(lab.reports.begin(), lab.reports.end(), [&](const HandlerReport& r) {
      return r.end == End::failed && r.text.find(text) != std::string::npos && r.query.has_value() == of_query;
    });
  };
  CHECK(count("'sh' for user:deploy from n2: killed, because the agent ends", false) == 1);
  CHECK(count("'sh': 2 waiting runs are dropped, because the agent ends: user:deploy from n2 (2 times)", false) == 1);
  CHECK(count("killed, because the agent ends", true) == 1);
  CHECK(count("not run, because the agent ends", true) == 1);
  CHECK(lab.runner.counters().events_dropped == 3);
}

TEST_CASE("member events run in one sequence across handlers, and other events do not wait for it") {
  const auto directory = fresh_directory();
  const std::string go = (directory / "go").string(), log = (directory / "log").string();
  const std::string write = "echo $SERF_EVENT $(cut -f1) >> " + log;
  Lab lab({shell("member-leave", write),
           shell("member-join", "until [ -e " + go + " ]; do sleep 0.01; done; sleep 0.2; " + write),
           shell("user", write + "; touch " + go)});
  for (const auto kind : {Event::Kind::member_alive, Event::Kind::member_left, Event::Kind::member_alive}) {
    lab.offer(member_news(kind, "a"), "a");
  }
  lab.offer(user_news("deploy", "1"));
  lab.runner.finish(kHandlerWait);
  std::ifstream in(log);
  const std::string all{std::istreambuf_iterator<char>(in), {}};
  CHECK(all == "user 1\nmember-join a\nmember-leave a\nmember-join a\n");
  std::filesystem::remove_all(directory);
}

TEST_CASE("a query that several handlers want has one answer") {
  struct Row {
    std::vector<const char*> programs;
    QueryAnswer::Said answer;
  };
  const Row rows[] = {
      {{"true", "sleep 0.2; printf load"}, {AnswerStatus::answered, "load"}},
      {{"printf load", "sleep 0.2"}, {AnswerStatus::answered, "load"}},
      {{"printf no; false", "sleep 0.2; printf load"}, {AnswerStatus::answered, "load"}},
      {{"printf no; false", "sleep 0.2", "sleep 0.2; false"}, {AnswerStatus::failed, "no"}},
      {{"true", "true"}, {AnswerStatus::answered, ""}},
      {{"head -c 5000 /dev/zero"}, {AnswerStatus::answered, std::string(5000, '\0')}},
      {{"head -c 17000000 /dev/zero"}, {AnswerStatus::answered, std::string(limits::kLargePayload + 1, '\0')}},
  };
  for (const Row& row : rows) {
    std::vector<Handler> handlers;
    for (const char* program : row.programs) handlers.push_back(shell("query", program));
    Lab lab(handlers);
    Delivery query = query_news("load");
    lab.offer(query);
    lab.runner.finish(kHandlerWait);
    std::erase_if(lab.reports, [](const HandlerReport& report) { return !report.query; });
    REQUIRE(lab.reports.size() == 1);
    CHECK(lab.reports[0].answer == row.answer);
    CHECK(lab.reports[0].output.empty());
  }
}

TEST_CASE("a background job may print after its handler and the runner have ended") {
  const auto directory = fresh_directory();
  const std::string in = directory.string() + "/";
  {
    Lab lab({shell("user", "cd " + in +
                               "; (until [ -e go ]; do sleep 0.01; done; head -c 1000000 /dev/zero && touch lives) & "
                               "echo $! > pid")});
    lab.offer(user_news("start", ""));
    CHECK(lab.output() == "");
  }
  std::ofstream(in + "go") << "now";
  pid_t job = 0;
  std::ifstream(in + "pid") >> job;
  REQUIRE(ends_soon(job));
  CHECK(std::filesystem::exists(in + "lives"));
  std::filesystem::remove_all(directory);
}

TEST_CASE("programs run and report their exit code although SIGCHLD was ignored") {
  ::signal(SIGCHLD, SIG_IGN);
  Lab lab({shell("user", "exit 3")});
  for (int i = 0; i < 2; ++i) lab.offer(user_news("deploy", ""));
  lab.runner.finish(kHandlerWait);
  ::signal(SIGCHLD, SIG_DFL);
  REQUIRE(lab.reports.size() == 2);
  CHECK(lab.reports[1].text.find("exit code 3") != std::string::npos);
}

TEST_CASE("a large payload is the exact input, and a program need not read it") {
  Lab lab({shell("user", "echo $QUORUMOR_PAYLOAD_SIZE $(wc -c)"), shell("user", "true")});
  lab.offer(large_news("file", std::string(limits::kLargePayload, 'x')));
  lab.runner.finish(kHandlerWait);
  CHECK(lab.runner.counters().runs == 2);
  CHECK(lab.runner.counters().failures == 0);
  std::erase_if(lab.reports, [](const HandlerReport& report) { return report.output.empty(); });
  CHECK(lab.output() == "16777216 16777216");
}

TEST_CASE("a sender gets half of the payload budget that the others leave free, until its payloads are released") {
  PayloadBudget budget;
  const Payload large = make_payload(std::string(limits::kLargePayload, 'x'));
  std::vector<Payload> held;
  for (const int share : {4, 2, 1, 0}) {
    const NodeId sender{static_cast<std::byte>(share)};
    int taken = 0;
    for (; budget.has_room(sender, large); ++taken) held.push_back(budget.charge(sender, large));
    CHECK(taken == share);
    CHECK(budget.has_room(sender, make_payload(std::string(limits::kEventPayload, 'x'))));
  }
  held.clear();
  CHECK(budget.has_room(NodeId{}, large));
}

TEST_CASE("runs for state are never dropped, and take no room from events") {
  Lab lab({{{parse_trigger("state").value(), parse_trigger("user").value()}, {"/bin/sleep", "1000"}, 1h}});
  const Delivery owner{member_news(kStateNotice, "n2")};
  const Payload value = make_payload(std::string(PayloadBudget::kBytesMost / 1024, 'x'));
  for (std::size_t i = 0; i < HandlerRunner::kWaiting + 2; ++i) {
    lab.offer(state_key_event(owner, {std::to_string(i), value}));
  }
  CHECK(lab.offer(large_news("file", std::string(limits::kLargePayload, 'x'))));
  CHECK(lab.runner.counters().events_dropped == 0);
}

TEST_CASE("a deletion cancels a waiting run only if the handler has not seen the key") {
  Lanes lanes;
  std::uint64_t last_id = 0;
  const auto never = [](std::uint64_t /*number*/) { return false; };
  inherit_lanes(lanes, {shell("state", "true")}, last_id);
  Lane& lane = *lanes.at(0);
  const auto set_and_delete = [&lane] {
    lane.add({state_key_event({}, {"key", make_payload(std::string("2"))}), nullptr});
    lane.add({state_key_event({}, {"key", nullptr}), nullptr});
  };
  lane.add({state_key_event({}, {"key", make_payload(std::string("1"))}), nullptr});
  CHECK(lane.take(never)->event.large());
  inherit_lanes(lanes, {shell("state:k", "true")}, last_id);
  set_and_delete();
  REQUIRE(lane.queue.size() == 1);
  CHECK_FALSE(lane.take(never)->event.large());
  set_and_delete();
  CHECK(lane.queue.empty());
  CHECK(lane.topic_runs.empty());
}

TEST_CASE("a slow state handler skips values and ends with the newest, also after a reload") {
  const auto directory = fresh_directory();
  const std::string line = "cd " + directory.string() +
                           "; until [ -e go ]; do sleep 0.01; done; "
                           "echo $QUORUMOR_FROM $QUORUMOR_STATE_CHANGE $QUORUMOR_STATE_KEY $(cat) >> log";
  Lab lab({shell("state", line)});
  const auto change = [&lab](std::uint8_t member, const char* key, const char* value) {
    const Delivery event{member_news(kStateNotice, member == 1 ? "n1" : "n2", member)};
    return lab.offer(state_key_event(event, {key, value != nullptr ? make_payload(std::string(value)) : nullptr}));
  };
  change(1, "a/first", "0");
  while (lab.runner.counters().runs == 0) std::this_thread::yield();
  change(1, "a/first", "1");
  change(1, "a/gone", "1");
  change(1, "a/older", nullptr);
  change(1, "b/unwanted", "1");
  change(2, "a/first", "");
  lab.runner.replace({shell("state:a/", line)});
  change(1, "a/first", "2");
  change(1, "a/gone", nullptr);
  std::ofstream(directory / "go") << "now";
  lab.runner.finish(kHandlerWait);
  std::string log;
  std::getline(std::ifstream(directory / "log"), log, '\0');
  CHECK(log == "n1 set a/first 0\nn1 set a/first 2\nn1 delete a/older\nn2 set a/first\n");
  std::filesystem::remove_all(directory);
}
