#include "sim/embed/scheduler.h"

#include <algorithm>
#include <utility>

namespace quorumor::sim {
namespace {

// The result cannot overflow an Instant, and still lies beyond every time limit if `duration` does.
Duration within_range(Duration duration) { return std::clamp(duration, Duration{}, 2 * Scheduler::kTimeMax); }

}  // namespace

void SimulatedThread::post(Work task) {
  if (has_ended_) return;
  ready_.push_back(std::move(task));
  scheduler_.wake();
}

// The world holds only the timer's number, so that `end` and a cancellation destroy the task at once.
Cancellation SimulatedThread::after(Duration delay, Work task) {
  if (has_ended_) return {};
  const std::uint64_t timer = ++timers_made_;
  timers_.emplace(timer, std::move(task));
  World& world = scheduler_.world();
  world.call_at(world.now() + within_range(delay), [weak = weak_from_this(), timer] {
    if (const auto self = weak.lock()) self->post([thread = self.get(), timer] { thread->fire(timer); });
  });
  return Cancellation([weak = weak_from_this(), timer] {
    // The task's destructor may cancel other timers, so it must run outside the map's own code.
    if (const auto self = weak.lock()) static_cast<void>(self->timers_.extract(timer));
  });
}

void SimulatedThread::fire(std::uint64_t timer) {
  if (const auto entry = timers_.extract(timer)) entry.mapped()();
}

void SimulatedThread::run_now(FunctionRef<void()> task) {
  const auto become_idle = [](SimulatedThread* thread) {
    thread->is_busy_ = false;
    --thread->scheduler_.busy_threads_;
  };
  const std::unique_ptr<SimulatedThread, decltype(become_idle)> until_return(this, become_idle);
  is_busy_ = true;
  ++scheduler_.busy_threads_;
  const StartOverride simulated(process_.start_node);
  task();
}

bool SimulatedThread::run_one() {
  if (has_ended_ || is_busy_ || is_paused() || (ready_.empty() && !event_loop_)) return false;
  bool has_run = true;
  run_now([&] {
    if (ready_.empty()) {
      has_run = event_loop_->run_one();
      return;
    }
    const Work task = std::move(ready_.front());
    ready_.pop_front();
    task();
  });
  return has_run;
}

void SimulatedThread::catch_up() {
  const auto alive = shared_from_this();  // a task may end the process
  for (std::size_t left = ready_.size(); left > 0 && !ready_.empty(); --left) {
    try {
      if (!run_one()) return;
    } catch (...) {
      fail_run();
    }
  }
}

void SimulatedThread::fail_run() {
  if (!has_ended_) scheduler_.keep_failure(process_.name);
}

void SimulatedThread::end() {
  has_ended_ = true;
  std::exchange(ready_, {}).clear();
  std::exchange(timers_, {}).clear();
}

Scheduler::~Scheduler() {
  for (const auto& thread : threads_) thread->end();
}

std::shared_ptr<SimulatedThread> Scheduler::add_thread(const ProcessContext& process) {
  std::erase_if(threads_, [](const auto& thread) { return thread->has_ended(); });
  return threads_.emplace_back(std::make_shared<SimulatedThread>(*this, process));
}

bool Scheduler::run_until(FunctionRef<bool()> is_done, Duration limit) {
  const Instant until = world_.now() + within_range(limit);
  if (!failure_) failed_in_.clear();
  wake();  // the caller may have given work to an event loop
  while (!is_done()) {
    if (world_.now() > until) return false;  // a task has waited for longer
    if (!run_task() && !run_world(until)) return is_done();
    try {
      if (after_step_) after_step_();
    } catch (...) {
      keep_failure({});
    }
    rethrow_failure();
  }
  return true;
}

void Scheduler::run_for(Duration duration) {
  run_until([] { return false; }, duration);
}

bool Scheduler::run_task() {
  if (!may_have_tasks_) return false;
  for (std::size_t idle = 0; idle < threads_.size(); ++idle, ++turn_) {
    const std::shared_ptr<SimulatedThread> thread = threads_[turn_ % threads_.size()];
    try {
      if (!thread->run_one()) continue;
    } catch (...) {
      thread->fail_run();
    }
    if (++tasks_at_this_time_ > kTasksAtOneTimeMax) {
      throw Error(thread->process_.name + " keeps running tasks while no time passes; let it wait for a timer");
    }
    wake();  // a wait inside the task may have cleared the flag
    return true;
  }
  may_have_tasks_ = false;
  return false;
}

// Runs the events of the next instant. If there is none up to `until`, moves the clock there and returns false.
bool Scheduler::run_world(Instant until) {
  const Instant before = world_.now();
  const bool has_run = world_.step(std::min(until, end_));
  if (world_.now() > before) tasks_at_this_time_ = 0;
  if (!has_run && until > end_) {
    throw Error("the simulation has reached its time limit; end the test sooner, or raise Options::time_limit");
  }
  return has_run;
}

void Scheduler::keep_failure(const std::string& process) {
  if (failure_) return;
  failure_ = std::current_exception();
  failed_in_ = process;
}

void Scheduler::rethrow_failure() {
  if (failure_ && busy_threads_ == 0) std::rethrow_exception(std::exchange(failure_, nullptr));
}

}  // namespace quorumor::sim
