// The host (node/embed/facade.h) of a quorumor::Node that is one machine of a simulated world. Where a real node waits,
// this one lets virtual time pass. Callbacks run between the world's events, on the caller's thread. Exceptions from
// callbacks are not caught: to a fuzzer they are findings. Not thread-safe.
#pragma once

#include "node/embed/facade.h"
#include "sim/world/world.h"

#include <deque>

namespace quorumor::fuzz {

class SimulatedHost final : public Host, public Driver {
 public:
  // Starts that machine. Requires: the world does not run after this object is destroyed.
  SimulatedHost(sim::World& world, sim::World::Index index);

  // `callbacks` must live for as long as the world runs. Until this call, events wait.
  void set_callbacks(const Callbacks& callbacks) { callbacks_ = &callbacks; }
  // Runs the world and the callbacks, also after the node is closed.
  void run_for(
      Duration limit, const std::function<bool()>& is_done = [] { return false; });

 private:
  Driver& driver() override { return *this; }
  bool is_in_callback() const override { return in_sink_; }
  const char* outside_callbacks() const override { return "Program::work"; }
  void run(const Work& work) override { work(); }
  void wait(Duration limit, const std::function<bool()>& is_done) override;
  bool guard(const char* callback, const Work& work) override;
  void close() override;
  Duration boot_time() const override { return world_.now().time_since_epoch(); }

  void perform(const Call& call) override;
  void post(std::function<void()> then) override { world_.call_at(world_.now(), std::move(then)); }
  void note(const std::string& line) override { say("note", line); }
  void when_written(Persist::What /*file*/, Completion done) override { done(success()); }
  void join(std::vector<std::string> endpoints) override;
  Fallible<void> configure_tags(const Tags& configured) override;
  Fallible<void> renew() override;
  const NodeCore& core() const override { return world_.peek(index_); }
  std::vector<Endpoint> listening() const override { return {world_.endpoint(index_)}; }
  DriverCounters counters() const override { return {}; }
  std::size_t open_streams() const override { return 0; }
  WallTime wall_now() const override { return world_.wall_of(index_); }

  sim::World& world_;
  sim::World::Index index_;
  std::deque<Report> untold_;  // emptied whenever the world has run
};

}  // namespace quorumor::fuzz
