// Tests your program in a simulated cluster. Link the CMake target quorumor::simulation.
//
//   quorumor::simulation::simulate([](quorumor::simulation::Cluster& cluster) {
//     for (const char* name : {"a", "b", "c"}) cluster.start(name, [](auto&) { return std::make_unique<MyServer>(); });
//     cluster.run_for(5s);
//     cluster.crash("a");
//     cluster.run_until([&] { return cluster.program<MyServer>("b").is_leader(); });
//   });
//
// Each copy of the program runs in a simulated process, where Node::start gives a node with the real protocol and a
// simulated network, disk and clock. Everything runs on the calling thread, in virtual time, and a seed decides all
// that is random. Nothing here is thread-safe. docs/library/simulation.md is the guide.
#pragma once

#include "quorumor/node.h"

#include <any>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace quorumor::simulation {

using Time = std::chrono::nanoseconds;
using SteadyTime = std::chrono::steady_clock::time_point;
using SystemTime = std::chrono::system_clock::time_point;
using Names = std::vector<std::string>;

// A program's own event loop. quorumor/simulation_asio.h has one for Asio.
class EventLoop {
 public:
  virtual ~EventLoop() = default;
  virtual bool run_one() = 0;  // runs one ready handler without waiting; false if there is none
};

// One run of a program, from its start to its crash. A program that uses real threads, clocks, files or random numbers
// instead of these does not repeat. The process outlives the program's destructor.
class Process {
 public:
  virtual ~Process() = default;

  virtual const std::string& name() const = 0;  // of its member

  // Tasks run one at a time, and take no virtual time unless they call a waiting method of the node.
  virtual void post(std::function<void()> task) = 0;
  virtual Cancellation after(Time delay, std::function<void()> task) = 0;

  virtual SteadyTime now() const = 0;  // LeaseInfo::until counts from this clock's epoch
  virtual SystemTime wall_time() const = 0;
  virtual std::uint64_t random() = 0;

  // Stands for the program's files. Each change is durable at once, and the member's next process sees it. A crash
  // runs no destructors in reality, so what the program's destructors write is lost.
  virtual std::map<std::string, std::string>& disk() = 0;
  // Adds a line to the simulation's log. Options::twice compares these lines too.
  virtual void log(const std::string& line) = 0;

  // Null until the program sets it, which it may do once. The loop is destroyed after the program and its tasks.
  virtual std::unique_ptr<EventLoop>& event_loop() = 0;
};

// What the authority signs for a member. The first node founds the cluster, so it must be a keymaster.
struct MemberOptions {
  Names roles{"keymaster", "voter"};
  std::string zone{};
};

enum class Crash {
  process,  // as after SIGKILL: connections close, and the machine refuses new ones
  machine,  // as after a power cut: all packets to it are lost
};

// `quorumor-sim list --behaviours` says which of these a behaviour uses.
struct LiarOptions {
  Names targets{};          // empty: the liar chooses among the honest members
  std::uint32_t rate = 10;  // acts per second, 1 to 10,000
  Time delay = std::chrono::seconds{1};
};

// Methods throw UsageError for an invalid argument, such as an unknown name. Those that let time pass also throw what
// a program's task or callback throws.
class Cluster {
 public:
  virtual ~Cluster() = default;

  // --- processes ---

  // Admits a new member, and calls `make(Process&)` now and at each restart. It returns the program as a unique_ptr or
  // shared_ptr, which a crash destroys. A process has at most one open node, which joins the others by itself.
  template <class Make>
  void start(const std::string& name, Make make, const MemberOptions& options = {}) {
    add(
        name, [make](Process& started) mutable { return std::any(std::shared_ptr(make(started))); }, options);
  }
  // The node stops before the program is destroyed, so destructors send nothing. The disk stays.
  virtual void crash(const std::string& name, Crash kind = Crash::process) = 0;
  virtual void restart(const std::string& name) = 0;  // crashes a running process first
  virtual void pause(const std::string& name) = 0;    // as SIGSTOP does
  virtual void resume(const std::string& name) = 0;

  virtual Names names() const = 0;                             // of all members, in the order of `start`
  virtual bool is_running(const std::string& name) const = 0;  // also while it is paused
  // These references are valid until the process crashes. A waiting method of the node lets virtual time pass.
  virtual Process& process(const std::string& name) = 0;
  virtual Node& node(const std::string& name) = 0;
  template <class Program>
  Program& program(const std::string& name) {
    const auto* const held = std::any_cast<std::shared_ptr<Program>>(&any_program(name));
    if (held == nullptr || !*held) throw UsageError(name + " has no program of this type; see what `start` returns");
    return **held;
  }

  // --- the network ---

  virtual void partition(const Names& side) = 0;  // separates these from all other members that exist now
  virtual void cut(const std::string& from, const std::string& to) = 0;  // one direction of one link
  virtual void delay(const std::string& name, Time latency) = 0;         // the latency to and from this member
  virtual void heal() = 0;                                               // undoes all three
  virtual void set_latency(Time least, Time most) = 0;                   // one way; initially 0.5 to 2 ms
  virtual void set_loss(double probability) = 0;                         // of each packet; connections retransmit

  // --- the operator ---

  virtual void evict(const std::string& name) = 0;  // gives its revocation to all other running nodes
  // Lets time pass until a keymaster may rotate, and begins the rotation there. It goes on in the background.
  virtual void rotate_key() = 0;

  // --- liars ---

  // The member's node attacks the protocol, also after restarts, while its program keeps running. `behaviour` is a name
  // from `quorumor-sim list --behaviours`, such as "false-accuser". It replaces the member's earlier behaviour.
  virtual void lie(const std::string& name, const std::string& behaviour, const LiarOptions& options = {}) = 0;
  virtual void stop_lying(const std::string& name) = 0;
  // How often the member has attacked, in all its behaviours. Check it, or a test may pass because its liar was idle.
  virtual std::uint64_t acts_of(const std::string& /*name*/) const {
    throw Error("this subclass of Cluster does not override acts_of");
  }

  // --- time and chance ---

  virtual void run_for(Time duration) = 0;
  // Checks `condition` after each step. Throws Error with the code `timed_out` if it does not hold within `limit`.
  virtual void run_until(const std::function<bool()>& condition, Time limit = std::chrono::seconds{60}) = 0;
  // The same, but the error names the wait: by `what`, or by the file and line of a lambda's call.
  virtual void run_until(const std::string& /*what*/, const std::function<bool()>& condition,
                         Time limit = std::chrono::seconds{60}) {
    run_until(condition, limit);
  }
  template <std::invocable Condition>
  void run_until(Condition condition, Time limit = std::chrono::seconds{60}, const char* file = __builtin_FILE(),
                 int line = __builtin_LINE()) {
    run_until(std::string(file) + ":" + std::to_string(line), std::move(condition), limit);
  }
  // Calls `check` after each step from now on. It throws to fail the test, and must not let time pass.
  virtual void always(std::function<void()> check) = 0;
  virtual Time elapsed() const = 0;

  virtual std::uint64_t seed() const = 0;
  virtual std::uint64_t random(std::uint64_t bound) = 0;  // from 0 to bound - 1, for the test's own choices

 protected:
  using MakeProgram = std::function<std::any(Process&)>;

 private:
  virtual void add(const std::string& name, MakeProgram make, const MemberOptions& options) = 0;
  virtual const std::any& any_program(const std::string& name) = 0;
};

// The environment variable in a field's comment overrides that field.
struct Options {
  std::uint64_t seed = 1;   // the first. QUORUMOR_SIM_SEED, which also makes `seeds` 1
  std::uint64_t seeds = 1;  // how many to run. QUORUMOR_SIM_SEEDS
  bool twice = false;       // run each seed twice, and fail if the runs differ. QUORUMOR_SIM_TWICE=1
  bool log = false;         // print faults, the nodes' logs and Process::log to stderr. QUORUMOR_SIM_LOG=1
  Time time_limit = std::chrono::hours{1};  // a run fails after this much virtual time; at most 100 days
};

// Runs `test` in a new cluster for each seed, and names each seed on stderr first. A std::exception ends the runs, and
// becomes an Error that says how to repeat it. Programs are destroyed after `test` has returned, so their destructors
// must not use its local variables.
void simulate(const std::function<void(Cluster&)>& test, Options options = {});

}  // namespace quorumor::simulation
