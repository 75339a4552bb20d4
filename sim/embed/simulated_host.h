// The host (node/embed/host.h) of a quorumor::Node that is one machine of a simulated world. Where a real node waits,
// this one lets virtual time pass. Its callbacks are tasks of a simulated thread, and their exceptions fail the run.
//
// A closed host keeps its core for the last known values, and may outlive the world. Not thread-safe.
#pragma once

#include "node/embed/facade.h"
#include "node/embed/node_log.h"
#include "sim/embed/scheduler.h"

#include <vector>

namespace quorumor::sim {

class SimulatedHost final : public Host, public Driver {
 public:
  SimulatedHost(Scheduler& scheduler, std::shared_ptr<SimulatedThread> thread, World::Index machine);

  // Until this call, events wait.
  void set_callbacks(const NodeOptions& options, Callbacks callbacks);
  void add_log(LogEntry::Level least, NodeLog::Sink sink) { logs_.emplace_back("NODEDIR", least, std::move(sink)); }
  void start(bool bootstrap);
  // Closes the node without any further callback, and destroys the callbacks. Requires: none is running.
  void crash(Ending ending);
  bool is_waiting() const noexcept { return waits_ > 0; }  // a waiting method is on the stack

 private:
  Driver& driver() override { return *this; }
  bool is_in_callback() const override { return in_sink_; }
  const char* outside_callbacks() const override { return "Process::post, or a fuzz target's Program::work"; }
  void run(const Work& work) override { work(); }
  void wait(Latch& latch, Duration limit) override;
  void after(Duration delay, Work work) override { thread_->after(delay, while_open(std::move(work))); }
  bool guard(const char* callback, const Work& work) override;
  void close() override;
  Duration boot_time() const override;
  void log(const Notice& about_process) override;

  void perform(const Call& call) override;
  void post(std::function<void()> then) override { thread_->post(while_open(std::move(then))); }
  void note(const std::string& line) override { say("note", line); }
  void when_written(Persist::What /*file*/, Completion done) override { done(success()); }
  void join(std::vector<std::string> endpoints) override;
  Fallible<void> configure_tags(const Tags& configured) override;
  Fallible<void> renew() override;
  const NodeCore& core() const override { return last_core_ ? *last_core_ : world_.peek(machine_); }
  std::vector<Endpoint> listening() const override { return {endpoint_}; }
  DriverCounters counters() const override { return {}; }
  std::size_t open_streams() const override { return 0; }
  WallTime wall_now() const override { return closed_ ? closed_at_ : world_.wall_of(machine_); }

  Work while_open(Work work);
  void queue_report(const Report& report);
  void tell_report(const Report& report);
  void stop(Ending ending);

  Scheduler& scheduler_;
  World& world_;
  std::shared_ptr<SimulatedThread> thread_;
  World::Index machine_;
  Endpoint endpoint_;
  std::uint64_t meddler_ = 0;  // reads the core's outputs
  std::size_t waits_ = 0;
  bool has_callbacks_ = false;
  std::vector<Report> early_reports_;  // from before `set_callbacks`
  std::vector<NodeLog> logs_;
  std::unique_ptr<NodeCore> last_core_;
  WallTime closed_at_{};
};

}  // namespace quorumor::sim
