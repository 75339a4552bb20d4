// quorumor/simulation.h and its Asio headers, as a user's test calls them.
#include "quorumor/simulation.h"

#include "quorumor/asio.h"
#include "quorumor/simulation_asio.h"
#include "sim/adversary/adversary.h"

#include <doctest/doctest.h>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/detached.hpp>

#include <cstdlib>

namespace quorumor::simulation {
namespace {

using namespace std::chrono_literals;
namespace asio = boost::asio;
using Status = CallInfo::Status;

// Answers calls with its name, and records what it hears.
struct Echo {
  Echo(Process& process, const NodeOptions& options) {
    Callbacks callbacks;
    callbacks.on_call = [&process](const UserEvent&, const Payload&, const Reply& reply) {
      reply.answer(process.name());
    };
    callbacks.on_notice = [this](const Notice& notice) { heard.insert(notice.kind + " " + notice.member); };
    callbacks.on_log = [this](const LogEntry& entry) { heard.insert("log " + entry.kind); };
    node = Node::start(options, std::move(callbacks));
    node->wait_joined();
  }
  std::set<std::string> heard;
  std::unique_ptr<Node> node;
};

void start_echoes(Cluster& cluster, const Names& names, NodeOptions options = {}, const MemberOptions& member = {}) {
  options.views = true;
  for (const std::string& name : names) {
    cluster.start(
        name, [options](Process& process) { return std::make_unique<Echo>(process, options); }, member);
  }
  const auto sees_all = [&](const std::string& name) {
    const auto view = cluster.node(name).view();
    return view && view->members.size() == cluster.names().size();
  };
  cluster.run_until([&] { return std::ranges::all_of(cluster.names(), sees_all); });
}

Process& start_without_node(Cluster& cluster) {
  cluster.start("p", [](Process&) { return std::make_unique<int>(); });
  return cluster.process("p");
}

void wait_to_hear(Cluster& cluster, const std::string& reader, const std::string& line) {
  cluster.run_until([&] { return cluster.program<Echo>(reader).heard.contains(line); });
}

std::string failure_of(const std::function<void(Cluster&)>& test, const Options& options = {}) {
  try {
    simulate(test, options);
  } catch (const Error& error) {
    return error.what();
  }
  return "none";
}

TEST_CASE("simulation: options, roles, rules and calls work, and state survives a crash") {
  const auto test = [](Cluster& cluster) {
    NodeOptions options;
    options.directory = "unused";
    options.bind = {"no-such-interface"};
    options.tags = {{"port", "80"}};
    options.allow = {{{"query:admin"}, {"role:ops"}}};
    start_echoes(cluster, {"a", "b"}, options);
    start_echoes(cluster, {"c"}, options, {.roles = {"ops"}, .zone = "east"});
    CHECK(*cluster.node("c").call("a", "admin", "").payload == "a");
    CHECK(cluster.node("b").call("a", "admin", "").status == Status::refused);
    CHECK(cluster.node("a").leader({.zone = "east"}).value().member.name == "c");
    CHECK(cluster.node("a").members().back().tags == options.tags);
    CHECK(cluster.program<Echo>("b").heard.contains("log joined"));

    cluster.node("b").set_state("load", "7");
    cluster.process("b").disk()["file"] = "kept";
    cluster.crash("b");
    CHECK_FALSE(cluster.is_running("b"));
    wait_to_hear(cluster, "a", "failed b");
    cluster.restart("b");
    CHECK(cluster.process("b").disk().at("file") == "kept");
    cluster.run_until([&] { return cluster.node("c").state("b", "load") == "7"; });
  };
  simulate(test, {.twice = true});
}

void keep_asking_for_lease(Process& process, Node& node) {
  node.ask_lease();  // a waiting method inside a task
  process.after(200ms, [&] { keep_asking_for_lease(process, node); });
}

TEST_CASE("simulation: the lease moves away from a leader that is cut off, and never has two holders") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a", "b", "c", "d"});
    for (const std::string& name : cluster.names()) keep_asking_for_lease(cluster.process(name), cluster.node(name));
    const auto holds = [&](const std::string& name) { return cluster.node(name).holds_lease(); };
    std::ptrdiff_t holders_max = 0;
    cluster.always([&] { holders_max = std::max(holders_max, std::ranges::count_if(cluster.names(), holds)); });
    cluster.run_until([&] { return holds("a"); });
    const auto until = cluster.node("a").ask_lease().until;
    const Time left = until - cluster.process("a").now().time_since_epoch();
    CHECK(left > 0s);
    CHECK(left <= 5s);
    cluster.partition({"a"});
    cluster.run_until([&] { return holds("b") || holds("c") || holds("d"); });
    CHECK(holders_max == 1);
  });
}

TEST_CASE("simulation: each fault of the network or a process affects a call until it is undone") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a", "b"});
    const auto is_quick = [&] { return cluster.node("a").call("b", "echo", "", 100ms).answered(); };
    const auto check = [&](const auto& fault, const auto& undo) {
      fault();
      CHECK_FALSE(is_quick());
      undo();
      while (!is_quick()) cluster.run_for(1s);
    };
    const auto heal = [&] { cluster.heal(); };
    CHECK(is_quick());
    check([&] { cluster.delay("b", 60ms); }, heal);
    check([&] { cluster.set_latency(60ms, 70ms); }, [&] { cluster.set_latency(1ms, 2ms); });
    check([&] { cluster.pause("b"); }, [&] { cluster.resume("b"); });
    check([&] { cluster.cut("b", "a"); }, heal);
    check([&] { cluster.partition({"a"}); }, heal);
    check([&] { cluster.set_loss(1); }, [&] { cluster.set_loss(0); });
    check([&] { cluster.crash("b", Crash::machine); }, [&] { cluster.restart("b"); });
  });
}

TEST_CASE("simulation: the operator evicts and rotates, and a member leaves") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a", "b", "c"});
    cluster.rotate_key();
    cluster.run_until([&] { return cluster.node("c").keys().epoch == 2; });
    cluster.evict("a");
    wait_to_hear(cluster, "c", "evicted a");
    cluster.rotate_key();
    CHECK(cluster.node("b").keys().epoch > 2);
    CHECK(cluster.node("c").leave());
    wait_to_hear(cluster, "b", "left c");
  });
}

TEST_CASE("simulation: a liar attacks until it is stopped") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a", "b", "c", "d"});
    cluster.lie("d", "victim-accuser", {.targets = {"a"}});
    wait_to_hear(cluster, "b", "suspect a");
    const std::uint64_t acts = cluster.acts_of("d");
    CHECK(acts > 0);
    CHECK(cluster.acts_of("a") == 0);
    cluster.lie("d", "delayer", {.delay = 200ms});
    cluster.stop_lying("d");
    CHECK(cluster.acts_of("d") >= acts);
    CHECK(cluster.node("a").call("d", "echo", "", 100ms).answered());
    cluster.lie("d", "equivocator");
    wait_to_hear(cluster, "b", "evicted d");
  });
}

TEST_CASE("simulation: each behaviour is refused, or survives restarts of its liar and its target") {
  std::size_t accepted = 0;
  for (const sim::Behaviour& behaviour : sim::behaviours()) {
    const std::string name(behaviour.name);
    CAPTURE(name);
    simulate([&](Cluster& cluster) {
      for (const char* member : {"a", "b", "c"}) cluster.start(member, [](Process&) { return Node::start({}, {}); });
      cluster.node("b").wait_joined();
      try {
        cluster.lie("b", name, {.targets = {"c"}, .rate = 2});
      } catch (const UsageError&) {
        return;
      }
      ++accepted;
      cluster.start("d", [](Process&) { return Node::start({}, {}); });
      for (const char* member : {"b", "c"}) {
        cluster.run_for(500ms);
        cluster.crash(member);
        cluster.run_for(500ms);
        cluster.restart(member);
      }
      cluster.crash("b");
      cluster.stop_lying("b");
      cluster.run_for(2s);
    });
  }
  CHECK(accepted >= 45);
}

TEST_CASE("simulation: timers follow virtual time, wait during a pause, and end with their process") {
  simulate([](Cluster& cluster) {
    Process& process = start_without_node(cluster);
    std::vector<Time> fired;
    const auto record = [&] { fired.push_back(cluster.elapsed()); };
    const SystemTime began = process.wall_time();
    for (const Time delay : {Time(3s), Time(1s), Time(9s), Time::max()}) process.after(delay, record);
    process.after(500ms, record).cancel();
    process.post(record);
    cluster.run_for(2s);
    cluster.pause("p");
    cluster.run_for(3s);
    cluster.resume("p");
    cluster.run_for(1s);
    CHECK(process.wall_time() - began == 6s);
    cluster.restart("p");
    cluster.run_for(10s);
    CHECK(fired == std::vector<Time>{0s, 1s, 5s});
  });
}

TEST_CASE("simulation: a node may be destroyed by its callback, start again, and outlive the cluster") {
  std::unique_ptr<Node> node;
  simulate([&](Cluster& cluster) {
    start_echoes(cluster, {"a"});
    Process& process = start_without_node(cluster);
    process.post([&] { node = Node::start({}, {.on_view = [&](const ViewInfo&) { node.reset(); }}); });
    wait_to_hear(cluster, "a", "failed p");
    CHECK_THROWS_AS(cluster.node("p"), UsageError);
    process.post([&] {
      node = Node::start({}, {});
      CHECK_THROWS_AS(Node::start({}, {}), UsageError);
    });
    wait_to_hear(cluster, "a", "recovered p");
  });
  CHECK(node->members().front().name == "p");
  CHECK(node->endpoints().size() == 1);
  CHECK_FALSE(node->holds_lease());
  CHECK_FALSE(node->leave());
  CHECK_THROWS_AS(node->query("load", ""), Error);
}

TEST_CASE("simulation: a failure names its time, process and seed, and no waiting program can swallow it") {
  const auto test = [](Cluster& cluster) {
    start_without_node(cluster).after(1500ms, [&] {
      if (cluster.seed() == 3) throw std::logic_error("broken");
    });
    cluster.start("waiter", [&](Process&) {
      CHECK_NOTHROW(cluster.run_for(2s));
      return std::make_unique<int>();
    });
  };
  CHECK(failure_of(test, {.seeds = 2}) == "none");
  CHECK(failure_of(test, {.seeds = 9}) == "at 2.000 s in p: broken; repeat with QUORUMOR_SIM_SEED=3");
  // NOLINTBEGIN(concurrency-mt-unsafe): these tests have one thread
  ::setenv("QUORUMOR_SIM_SEED", "3", 1);
  CHECK(failure_of(test).ends_with("=3"));
  ::setenv("QUORUMOR_SIM_SEED", "2", 1);
  CHECK(failure_of(test, {.seeds = 9}) == "none");
  ::setenv("QUORUMOR_SIM_SEED", "x", 1);
  CHECK(failure_of(test) == "QUORUMOR_SIM_SEED is 'x'; set it to a whole number");
  ::unsetenv("QUORUMOR_SIM_SEED");
  // NOLINTEND(concurrency-mt-unsafe)
}

TEST_CASE("simulation: a timeout names its wait") {
  const auto never = [] { return false; };
  CHECK(failure_of([&](Cluster& cluster) { cluster.run_until("b leads", never); }).find("(b leads)") !=
        std::string::npos);
  const std::string place = "simulation_test.cpp:" + std::to_string(__LINE__ + 1) + ")";
  CHECK(failure_of([&](Cluster& cluster) { cluster.run_until(never); }).find(place) != std::string::npos);
}

TEST_CASE("simulation: a crash keeps what the program has written, but not what its destructor writes") {
  Crash kind = Crash::machine;
  SUBCASE("a power cut") {}
  SUBCASE("a kill") { kind = Crash::process; }
  simulate([&](Cluster& cluster) {
    cluster.start("a", [](Process& process) {
      return std::shared_ptr<Process>(&process, [](Process* ending) { ending->disk()["jobs"] = "late"; });
    });
    cluster.process("a").disk()["jobs"] = "saved";
    cluster.crash("a", kind);
    cluster.restart("a");
    CHECK(cluster.process("a").disk().at("jobs") == "saved");
  });
}

TEST_CASE("simulation: running twice finds a program that does not follow the seed") {
  std::set<std::uint64_t> drawn;
  simulate([&](Cluster& cluster) { drawn.insert(start_without_node(cluster).random()); }, {.seeds = 3, .twice = true});
  CHECK(drawn.size() == 3);

  int global = 0;
  const auto test = [&](Cluster& cluster) {
    start_echoes(cluster, {"a", "b"});
    cluster.run_for(30s - cluster.elapsed());
    cluster.node("a").call("b", "echo", std::to_string(++global));
  };
  CHECK(failure_of(test, {.twice = true}).starts_with("two runs of seed 1 differ at 30."));
}

TEST_CASE("simulation: mistakes in a test give an error instead of a hang or a crash") {
  simulate([](Cluster& cluster) {
    const auto plain = [](Process&) { return Node::start({}, {}); };
    CHECK_THROWS_AS(cluster.start("first", plain, {.roles = {}}), UsageError);
    cluster.start("a", plain);
    CHECK_THROWS_AS(cluster.start("a", plain), UsageError);
    CHECK_THROWS_AS(cluster.start("B", plain), UsageError);
    CHECK_THROWS_AS(cluster.start("b", plain, {.roles = {"1", "2", "3", "4", "5"}}), UsageError);
    CHECK_THROWS_AS(cluster.crash("nobody"), UsageError);
    CHECK_THROWS_AS(cluster.crash("first"), UsageError);
    CHECK_THROWS_AS(cluster.program<int>("a"), UsageError);
    CHECK_THROWS_AS(cluster.set_loss(2), UsageError);
    CHECK_THROWS_AS(cluster.set_latency(2s, 1s), UsageError);
    CHECK_THROWS_AS(cluster.random(0), UsageError);
    CHECK_THROWS_WITH(cluster.lie("a", "silnt"), "there is no behaviour 'silnt'; did you mean silent?");
    CHECK_THROWS_AS(cluster.run_until([] { return false; }, 1s), Error);
    cluster.process("a").post([&] { cluster.crash("a"); });
    CHECK_THROWS_AS(cluster.run_for(1s), UsageError);
    cluster.pause("a");
    CHECK_THROWS_AS(cluster.node("a").query("load", ""), UsageError);
    CHECK_THROWS_AS(cluster.run_for(Time::max()), Error);
  });
  const auto spins = [](Cluster& cluster) {
    Process& process = start_without_node(cluster);
    const std::function<void()> spin = [&] { process.post(spin); };
    spin();
    cluster.run_for(1s);
  };
  CHECK(failure_of(spins).starts_with("at 0.000 s: p keeps running tasks"));
}

TEST_CASE("simulation: the test's own code cannot start a real node") {
  const std::string failure = failure_of([](Cluster&) { Node::start({}, {}); });
  CHECK(failure.find("outside a simulated process") != std::string::npos);
}

TEST_CASE("simulation: a program is not destroyed while the test waits in it") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a", "b"});
    cluster.process("b").post([&] { CHECK_THROWS_AS(cluster.crash("a"), UsageError); });
    CHECK(cluster.node("a").call("b", "echo", "").answered());
    cluster.crash("a");
  });
}

TEST_CASE("simulation: a member is running only once its program is made") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a"});
    cluster.always([&] {
      if (cluster.is_running("b")) cluster.program<Echo>("b");
    });
    start_echoes(cluster, {"b"});
    CHECK(cluster.is_running("b"));
  });
}

asio::awaitable<Time> time_of_sleep(Time delay) {
  const auto executor = co_await asio::this_coro::executor;
  const SteadyTime began = steady_now(executor);
  co_await async_sleep(executor, delay, asio::use_awaitable);
  co_return steady_now(executor) - began;
}

asio::awaitable<void> call_and_count(AsioNode* node, std::shared_ptr<int> resumed) {
  co_await node->async_call("a", "echo", std::string(), 10s, asio::use_awaitable);
  ++*resumed;
}

TEST_CASE("simulation: async_sleep waits and is cancelled alike in real and in virtual time") {
  asio::cancellation_signal signal;
  int aborted = 0;
  const auto sleep_and_cancel = [&](const asio::any_io_executor& executor) {
    const auto count = [&](boost::system::error_code code) {
      aborted += code == asio::error::operation_aborted ? 1 : 9;
    };
    async_sleep(executor, 1min, asio::bind_cancellation_slot(signal.slot(), count));
    signal.emit(asio::cancellation_type::total);
  };
  simulate([&](Cluster& cluster) {
    sleep_and_cancel(executor_of(start_without_node(cluster)));
    CHECK(run_on(cluster, "p", time_of_sleep(10min), 11min) == 10min);
  });
  asio::io_context real;
  sleep_and_cancel(real.get_executor());
  auto slept = asio::co_spawn(real, time_of_sleep(1ms), asio::use_future);
  real.run();
  CHECK(slept.get() >= 1ms);
  CHECK(aborted == 2);
}

TEST_CASE("simulation: a crash destroys suspended coroutines without resuming them") {
  simulate([](Cluster& cluster) {
    start_echoes(cluster, {"a"});
    cluster.start("b",
                  [](Process& process) { return std::make_unique<AsioNode>(executor_of(process), NodeOptions{}); });
    auto& node = cluster.program<AsioNode>("b");
    run_on(cluster, "b", node.async_wait_joined(10s, asio::use_awaitable));
    cluster.pause("a");
    const auto resumed = std::make_shared<int>(0);
    asio::co_spawn(node.get_executor(), call_and_count(&node, resumed), asio::detached);
    asio::co_spawn(node.get_executor(), time_of_sleep(5s), [resumed](const std::exception_ptr&, Time) { ++*resumed; });
    cluster.run_for(1s);
    cluster.crash("b");
    CHECK(resumed.use_count() == 1);
    CHECK(*resumed == 0);
  });
}

}  // namespace
}  // namespace quorumor::simulation
