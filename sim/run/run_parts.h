// One run under way. Private to this room.
#pragma once

#include "sim/adversary/adversary.h"
#include "sim/cast/audience.h"
#include "sim/measure/measures.h"
#include "sim/run/applications.h"
#include "sim/run/call_traffic.h"
#include "sim/run/casting.h"
#include "sim/run/guarded_traffic.h"
#include "sim/run/lease_jobs.h"
#include "sim/run/operator.h"
#include "sim/run/placement.h"
#include "sim/run/runner.h"
#include "sim/world/slow_program.h"

#include <functional>
#include <map>
#include <memory>
#include <set>

namespace quorumor::sim {

class Run : private Watcher {
 public:
  using Index = World::Index;
  Run(const Scenario& scenario, std::uint64_t seed, const RunOptions& options);
  ~Run() override;
  RunResult go();

 private:
  friend class Operator;

  // runner.cpp: the phases
  void form();
  void measure();
  void heal();
  void enter(Phase phase);
  void on_event(const Stage& stage, const Recorded& r) override;
  void on_broadcast(const Stage& stage, const SentEvent& event) override;
  void on_second(const Stage& stage) override;
  bool is_stopped() const { return options_.stop != nullptr && options_.stop->load(std::memory_order_relaxed); }
  void run_for(Duration duration);
  RunResult report();

  // setting.cpp: the cluster
  Index add_member(bool is_first);
  void edit_options(Index i, CoreOptions& options);
  void give_seeds(Index i);
  void help_joiners();
  void repeat_orders();
  void start_member(Index i, bool bootstrap = false);
  void leave_member(Index i);
  void stop_member(Index i, Fault why);
  bool wait_for_the_interval(const NodeCore& keymaster);
  void adopt_unwitnessed_chains();
  void prove_rotation();
  void set_pause(Index i, bool paused);
  void set_block(Index i, bool blocked);
  void ablate(Index i);
  void add_twins(AdversaryContext& context);
  void hire();  // chooses the liars and makes their behaviours
  void dismiss(std::size_t hired);

  // actions.cpp
  void schedule(const Action& action);
  void perform(const Action& action);
  void note(const std::string& what, Index node);
  void on_crash(const Action& action);
  void on_restart(const Action& action);
  void on_leave(const Action& action);
  void on_pause(const Action& action);
  void on_block(const Action& action);
  void on_starve(const Action& action);
  void share_host();
  void on_join(const Action& action);
  void on_churn(const Action& action);
  void on_links(const Action& action);
  void isolate(const std::vector<Index>& group, Duration lasts);
  void on_mend();
  void on_skew(const Action& action);
  void on_epochs(const Action& action);
  void on_revoke(const Action& action);
  void on_renew(const Action& action);
  void install_renewal(Index i, const SignedCredential& next);
  Serial newest_serial_of(Index i) const;
  void on_fall(const Action& action);
  void on_fallen(Index i);
  void on_disk(const Action& action);
  void mend_disks();
  void disturb(Index i);
  void disturb(const Action& action, const NetworkModel::Links& links);
  void mark(const std::string& what);  // on the time line, for no node
  NetworkModel::Links links_of(const Action& action);
  void later(Duration after, std::function<void()> what);

  // data_actions.cpp
  std::vector<Index> pick_senders(const Action& action);
  void on_event_sent(const Action& action);
  void on_message_sent(const Action& action);
  void on_state_changed(const Action& action);

  // view_actions.cpp
  void begin_views();
  void on_order_views(const Action& action);
  void enable_features(Index by, Features features);
  void order_views(const std::vector<Index>& told);
  void remove_unverifiable_views();

  // network_actions.cpp
  void on_roam(const Action& action);
  void on_renumber(const Action& action);
  void on_close(const Action& action);
  void set_ports(Index i);
  void open_ports();
  void on_reach(const Action& action);
  struct Reaching {
    Index from = 0, to = 0;
    Instant since;
    std::shared_ptr<bool> is_reached;  // by any peer of this action
  };
  void ping_until_answered(const Reaching& pair, unsigned looks);
  void report_reached(RunResult& out) const;
  void reconnect();

  const Scenario& scenario_;
  const RunOptions& options_;
  World world_;
  Drbg rng_;
  Placement placement_;
  Cast cast_;
  Stage stage_{scenario_, world_, cast_, world_.now()};
  Audience audience_{stage_};
  std::unique_ptr<FarPool> far_pool_;  // null in most runs
  Applications applications_;
  GuardedTraffic guarded_traffic_;
  std::unique_ptr<SlowProgram> slow_program_;
  std::unique_ptr<CallTraffic> call_traffic_;  // in runs with calls
  std::unique_ptr<LeaseJobs> lease_jobs_;      // in runs with views and a workload
  Operator operator_{*this};
  const bool has_operations_ = scenario_.has_operations();
  Phase phase_ = Phase::warm_up;
  std::vector<std::unique_ptr<Checker>> checkers_;
  std::unique_ptr<Checker> liveness_;
  std::vector<std::unique_ptr<Measure>> measures_;
  struct Hired {
    const AdversaryPart* part = nullptr;
    std::unique_ptr<Adversary> adversary;
    bool started = false;
  };
  std::vector<AdversaryContext> contexts_;  // of the hired, until their behaviours are made
  std::vector<Hired> hired_;
  std::shared_ptr<bool> acting_ = std::make_shared<bool>(true);  // false: scheduled actions do nothing any more
  bool settled_ = true;
  Instant healed_at_;
  std::optional<Duration> settle_time_;
  Instant end_;                                 // of the measured time
  std::map<Index, Serial> issued_;              // newest credentials, installed or not
  std::map<Index, Duration> falls_last_;        // how long each fallen member stays down
  std::set<Index> links_touched_;               // whose links an action has cut or degraded
  std::multimap<Index, const Action*> closed_;  // the actions `close` that are in force
  std::uint32_t era_ = 1;                       // of the authority's last order for views
  // The actions `starve` that are in force, with their members.
  std::multimap<const Action*, std::vector<Index>> starved_;
  std::size_t reach_pairs_ = 0;
  std::vector<double> reached_, first_reached_;  // seconds
  double cpu_begin_ = 0;
};

}  // namespace quorumor::sim
