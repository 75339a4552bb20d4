// One run of a user's program on a machine of a simulated cluster. Destroying the object crashes the process.
#pragma once

#include "crypto/primitives/drbg.h"
#include "quorumor/simulation.h"
#include "sim/embed/journal.h"
#include "sim/embed/scheduler.h"
#include "sim/embed/simulated_host.h"

#include <any>

namespace quorumor::sim {

// What all processes of a cluster share.
struct Simulation {
  Simulation(std::uint64_t seed, Duration time_limit, Journal& record);

  Duration elapsed() const { return world.now() - began; }
  // Each user has its own generator, so that one more draw in a program does not change the others' draws.
  Drbg make_rng();

  World world;
  Scheduler scheduler;
  Journal& journal;
  Drbg seeder;
  Instant began;
  bool is_founded = false;  // a node has bootstrapped the cluster
};

class SimulatedProcess final : public simulation::Process {
 public:
  using Files = std::map<std::string, std::string>;

  SimulatedProcess(Simulation& shared, World::Index machine, Files& files);
  // NOLINTNEXTLINE(bugprone-exception-escape): a failure during the teardown may end the test program
  ~SimulatedProcess() override;
  SimulatedProcess(const SimulatedProcess&) = delete;
  SimulatedProcess& operator=(const SimulatedProcess&) = delete;

  void start(const std::function<std::any(Process&)>& make);
  void crash_node(Ending ending);
  void set_paused(bool paused);
  bool is_busy() const;  // its code may be on the stack
  Node* node() const;    // null unless it is open
  const std::any& program() const { return program_; }

  const std::string& name() const override { return context_.name; }
  void post(std::function<void()> task) override { program_thread_->post(std::move(task)); }
  Cancellation after(Duration delay, std::function<void()> task) override {
    return program_thread_->after(delay, std::move(task));
  }
  simulation::SteadyTime now() const override;
  simulation::SystemTime wall_time() const override;
  std::uint64_t random() override { return rng_.next_u64(); }
  Files& disk() override { return files_; }
  void log(const std::string& line) override { shared_.journal.write(shared_.elapsed(), name(), line); }
  std::unique_ptr<simulation::EventLoop>& event_loop() override { return program_thread_->event_loop(); }

 private:
  std::unique_ptr<Node> start_node(const NodeOptions& options, Callbacks callbacks);
  void configure_machine(const NodeOptions& options);
  std::vector<World::Index> choose_seeds() const;

  Simulation& shared_;
  World::Index machine_;
  Files& files_;
  Drbg rng_;
  ProcessContext context_;
  std::shared_ptr<SimulatedThread> program_thread_, node_thread_;
  std::weak_ptr<SimulatedHost> host_;  // of the latest node
  Node* node_ = nullptr;               // the program owns it; valid while its host is open
  std::any program_;
};

}  // namespace quorumor::sim
