// Runs the code of embedding programs between the events of a simulated world.
//
// A *simulated thread* is a queue of tasks with timers. A process has one for its program, and its node has another.
// No task runs inside the world, so a task may crash a machine, or wait by running the scheduler again. The thread of
// a waiting task runs nothing else, like a blocked thread. Such waits share one stack: the last to begin ends first.
//
// Not thread-safe. Memory grows with the tasks and timers that the programs make.
#pragma once

#include "base/function_ref.h"
#include "node/embed/start_override.h"
#include "quorumor/simulation.h"
#include "sim/world/world.h"

#include <deque>
#include <exception>
#include <map>
#include <memory>
#include <vector>

namespace quorumor::sim {

class Scheduler;

// What the threads of one process share.
struct ProcessContext {
  std::string name{};
  StartOverride::Start start_node{};
  bool is_paused = false;
};

class SimulatedThread : public std::enable_shared_from_this<SimulatedThread> {
 public:
  using Work = std::function<void()>;

  // Use Scheduler::add_thread.
  SimulatedThread(Scheduler& scheduler, const ProcessContext& process) : scheduler_(scheduler), process_(process) {}

  void post(Work task);
  Cancellation after(Duration delay, Work task);
  void run_now(FunctionRef<void()> task);
  // Runs the tasks that are ready now, unless the thread is busy or paused.
  void catch_up();
  void fail_run();  // with the exception that is being handled
  // Destroys all tasks and timers, also later ones. The object may then outlive its scheduler and its process.
  void end();

  bool has_ended() const noexcept { return has_ended_; }
  bool is_busy() const noexcept { return is_busy_; }  // one of its tasks is on the stack
  bool is_paused() const noexcept { return !has_ended_ && process_.is_paused; }
  std::unique_ptr<simulation::EventLoop>& event_loop() noexcept { return event_loop_; }

 private:
  friend class Scheduler;

  bool run_one();  // false if no task can run
  void fire(std::uint64_t timer);

  Scheduler& scheduler_;
  const ProcessContext& process_;
  std::unique_ptr<simulation::EventLoop> event_loop_;
  std::deque<Work> ready_;
  std::map<std::uint64_t, Work> timers_;
  std::uint64_t timers_made_ = 0;
  bool is_busy_ = false, has_ended_ = false;
};

class Scheduler {
 public:
  static constexpr Duration kTimeMax = std::chrono::days(100);  // credentials and draws last longer
  // Tasks take no time, so a program that always has another one would stop the clock for ever.
  static constexpr std::size_t kTasksAtOneTimeMax = 1'000'000;

  explicit Scheduler(World& world, Duration time_limit = kTimeMax) : world_(world), end_(world.now() + time_limit) {}
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  World& world() const noexcept { return world_; }
  // `process` must live until the thread has ended.
  std::shared_ptr<SimulatedThread> add_thread(const ProcessContext& process);
  // A step is one task, or all of the world's events at one instant.
  void set_after_step(std::function<void()> hook) { after_step_ = std::move(hook); }
  void wake() noexcept { may_have_tasks_ = true; }

  // Returns whether `is_done` holds. A step's exception leaves only the outermost call, so that a waiting program
  // cannot catch another's failure. Throws Error at the time limit.
  bool run_until(FunctionRef<bool()> is_done, Duration limit);
  void run_for(Duration duration);
  void rethrow_failure();                                                    // if there is one, and no task waits
  const std::string& failed_process() const noexcept { return failed_in_; }  // of that exception; may be empty

 private:
  friend class SimulatedThread;

  bool run_task();
  bool run_world(Instant until);
  void keep_failure(const std::string& process);

  World& world_;
  Instant end_;
  std::vector<std::shared_ptr<SimulatedThread>> threads_;
  std::size_t turn_ = 0;  // the thread that runs until it is idle
  std::size_t busy_threads_ = 0, tasks_at_this_time_ = 0;
  bool may_have_tasks_ = false;
  std::function<void()> after_step_;
  std::exception_ptr failure_;
  std::string failed_in_;
};

}  // namespace quorumor::sim
