// The simulated cluster of quorumor/simulation.h: checks a test's commands, and applies them to a world.
//
// The other files: simulate.cpp runs the seeds, simulated_process.h holds one program, simulated_host.h connects its
// node to the world, scheduler.h runs their tasks, and journal.h records the run.
#pragma once

#include "quorumor/simulation.h"
#include "sim/adversary/adversary.h"
#include "sim/embed/simulated_process.h"

#include <deque>
#include <list>

namespace quorumor::sim {

class SimulatedCluster final : public simulation::Cluster {
 public:
  static constexpr std::size_t kMachinesMax = 1000;

  SimulatedCluster(std::uint64_t seed, Duration time_limit, Journal& journal);
  // NOLINTNEXTLINE(bugprone-exception-escape): a failure during the teardown may end the test program
  ~SimulatedCluster() override;
  SimulatedCluster(const SimulatedCluster&) = delete;
  SimulatedCluster& operator=(const SimulatedCluster&) = delete;

  void rethrow_failure() { shared_.scheduler.rethrow_failure(); }
  const std::string& failed_process() const { return shared_.scheduler.failed_process(); }

  void crash(const std::string& name, simulation::Crash kind) override;
  void restart(const std::string& name) override;
  void pause(const std::string& name) override;
  void resume(const std::string& name) override;
  simulation::Names names() const override;
  bool is_running(const std::string& name) const override;
  SimulatedProcess& process(const std::string& name) override;
  Node& node(const std::string& name) override;

  void partition(const simulation::Names& side) override;
  void cut(const std::string& from, const std::string& to) override;
  void delay(const std::string& name, Duration latency) override;
  void heal() override;
  void set_latency(Duration least, Duration most) override;
  void set_loss(double probability) override;

  void evict(const std::string& name) override;
  void rotate_key() override;
  void lie(const std::string& name, const std::string& behaviour, const simulation::LiarOptions& options) override;
  void stop_lying(const std::string& name) override;
  std::uint64_t acts_of(const std::string& name) const override;

  void run_for(Duration duration) override { shared_.scheduler.run_for(duration); }
  void run_until(const std::function<bool()>& condition, Duration limit) override;
  void run_until(const std::string& what, const std::function<bool()>& condition, Duration limit) override;
  void always(std::function<void()> check) override { checks_.push_back(std::move(check)); }
  Duration elapsed() const override { return shared_.elapsed(); }
  std::uint64_t seed() const override { return seed_; }
  std::uint64_t random(std::uint64_t bound) override;

 private:
  using Index = World::Index;
  struct Machine {
    MakeProgram make{};
    SimulatedProcess::Files files{};
    std::unique_ptr<SimulatedProcess> process{};
    std::unique_ptr<Adversary> liar{};
    std::uint64_t former_acts = 0;  // of behaviours that have stopped
  };

  void add(const std::string& name, MakeProgram make, const simulation::MemberOptions& options) override;
  const std::any& any_program(const std::string& name) override { return process(name).program(); }

  Index index_of(const std::string& name) const;
  std::vector<Index> indices_of(const simulation::Names& members) const;
  bool takes_commands(Index machine) const { return world_.is_running(machine) && !world_.is_paused(machine); }
  std::string find_keymaster();
  void after_step();
  void note(const std::string& action) { shared_.journal.write(elapsed(), "TEST", action); }

  std::uint64_t seed_;
  Simulation shared_;
  World& world_ = shared_.world;
  Drbg rng_ = shared_.make_rng();
  Cast cast_;
  std::map<std::string, Index> by_name_;
  std::deque<Machine> machines_;  // by the world's index; references stay valid while it grows
  std::vector<std::unique_ptr<Adversary>> former_liars_;
  std::list<std::function<void()>> checks_;
  bool is_checking_ = false;
};

}  // namespace quorumor::sim
