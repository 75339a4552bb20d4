// A job on every honest member that runs under the leader's lease, as with `quorumor lead`. A job outlives a crash or
// a pause of its member until its own clock ends the lease.
//
// The jobs' clocks are up to 20 % slower than the fastest clock that a core may have. That is the most that two clocks
// can differ if each is slewed by 9 %.
#pragma once

#include "sim/check/leases.h"
#include "sim/run/draws.h"

#include <map>
#include <memory>

namespace quorumor::sim {

class LeaseJobs final : public Watcher {
 public:
  using Index = World::Index;

  LeaseJobs(const Stage& stage, std::uint64_t seed);

  // Call it at most once. The checker must outlive the jobs' last step.
  std::unique_ptr<Checker> make_checker();

  void on_phase(const Stage& stage, Phase phase) override;
  void on_message_end(const Stage& stage, const OperationNews& news) override;

 private:
  struct Job {
    Ticket ticket = kNoTicket;  // of its latest request
    Instant asked_at{}, ask_at{};
    std::optional<Instant> stops_at{};
    bool is_running = false;
  };

  void tick();
  void ask_for_lost_role(Index voter);
  void step(Index member);

  const Stage& stage_;
  Draws draw_;
  GetLease scope_;
  LeaseChecker* checker_ = nullptr;
  std::map<Index, Job> jobs_;
  Ticket last_ticket_ = Ticket{1} << 62;  // apart from the tickets of other applications
  bool is_working_ = false;
};

}  // namespace quorumor::sim
