// The operator of a run: performs the scenario's operations, one after another, as the manual describes them. Faults
// and attacks go on meanwhile. An operation advances the world while it waits, and every wait has a limit.
//
// The operator keeps these rules, so a run that breaks a promise shows a fault of the product:
//  * Predecessors stop only after `wait` has passed on their successors.
//  * A named voter is discarded only after it has retired. A voter is lost only if a quorum remains.
//  * Where everybody votes, a leaver's disk is discarded if the leaver ended early and without a vote, or if the
//    cluster was calm. Otherwise the machine returns when the run heals.
//  * One member that others can dial stays, and so do enough members to tolerate the liars.
//  * Seeds behave like a DNS name: they name machines that still exist.
//  * A voter is restored only while the other voters run, unless the scenario asks for a partition.
//  * An order of the root lists every machine that is neither discarded, revoked nor convicted. The operator gives it
//    to one member, and again while no running member has it. Agents that a thief has stopped are restarted.
//  * A planned order that `apply` refuses is proposed again. After ten refusals, the operator names the running
//    machines as the first view, and forces the order.
//  * Where `apply` warns that an order undoes a renewal, the operator of a calm cluster proposes again. Otherwise it
//    repeats the renewal in the new term.
//  * Machines that are still in an earlier term are left alone.
//
// The cluster is calm from the moment at which all members agree on the view and no fault is in force, until the next
// fault. A run with liars, routers or a bad network is never calm. In a calm cluster, a wait that reaches its limit is
// noted as overdue, which the checker `nobody-stranded` reports.
#pragma once

#include "services/succession/order/succession.h"
#include "services/views/chain/view.h"
#include "sim/cast/cast.h"
#include "sim/measure/result.h"
#include "sim/scenario/scenario.h"
#include "sim/world/authority_thief.h"
#include "sim/world/invitations.h"

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor::sim {

class Run;
struct TermPlan;

class Operator {
 public:
  using Index = World::Index;
  using Machines = std::vector<Index>;

  explicit Operator(Run& run);

  // Performs all operations, none before its time.
  void work();
  // For the healing: starts every machine that still has its disk.
  void start_remaining();
  void on_event(const Recorded& r);
  // A fault is in force until then.
  void on_fault(Instant until);
  Machines seeds_for(Index machine);
  // Adds the figures of successions and thieves.
  void report(RunResult& out) const;

 private:
  struct Backup {
    Disk disk;
    SignedCredential credential;
    std::vector<ByteVector> chain;
  };
  struct Invitation {
    InvitationToken token;
    Machines keymasters;
    std::size_t applicants = 0;
    std::map<Index, InvitedNode> admitted{};
    bool is_closed = false;
  };
  struct Enrolment;

  // operator.cpp: steps that operations share
  void perform(const Action& action);
  bool wait_until(const std::function<bool()>& done, Duration limit);
  Duration wait_max() const;  // within which an operation must complete in a calm cluster
  void sleep(Duration duration);
  bool expect(const char* what, const Machines& machines, const std::function<bool(Index)>& done);
  bool wait_ready(const Machines& machines);
  Machines choose(const Action& action);
  Machines members() const;
  Machines dialable_members() const;
  std::optional<Index> any_of(const Machines& machines);
  bool is_ready(Index machine) const;
  bool has_role(Index machine, std::string_view role) const;
  bool is_named_voter(Index machine) const;
  bool is_agreed() const;
  bool is_clean_run() const;
  bool is_calm_since(Instant since) const { return cast_.is_calm_since(since); }
  bool is_calm() const { return is_calm_since(world_.now()); }
  bool is_in_term(Index machine) const { return world_.term_of(machine) == world_.term(); }
  bool sees_all_alive(Index reader) const;
  void look_for_calm();
  Machines spare(const Machines& machines) const;
  Machines stop(const Machines& machines, Duration gap = {});
  void decommission(const Machines& machines);
  void discard(Index machine);
  void refresh_seeds();

  // operator_fleet.cpp
  void roll(const Action& action);
  void replace(const Action& action);
  void replace_batch(const Machines& batch, bool overlaps);
  void replace_stolen(const Action& action);
  bool can_lose_with_namesake(Index machine) const;
  Machines revoke_name(const std::string& name);
  void retire(Index voter);
  void grow(const Action& action);
  void shrink(const Action& action);
  void stop_some(const Action& action);
  void start_some(const Action& action);
  void lose(const Action& action);
  bool can_lose(Index machine) const;
  void restore_into_partition(const Action& action);
  Index add_machine(std::optional<Index> predecessor, std::optional<InvitedNode> invited = std::nullopt,
                    bool keeps_name = false);

  // operator_authority.cpp
  Invitation* open_invitation(std::size_t applicants);
  void enrol_all(Invitation& invitation, const std::vector<std::string>& names);
  Index start_admitted(Invitation& invitation, const Enrolment& enrolment);
  void advance(Enrolment& enrolment, const Machines& introducers);
  void invite_some(const Action& action);
  void reinstall(const Action& action);
  void reinstall_frozen(const Action& action);
  bool learn_admissions(const Invitation& invitation, Index from);
  bool close_invitations();
  Machines publish_renewals(Index by);
  void renew_all();
  void enable(const Action& action);
  void restart_views();
  void back_up(const Action& action);
  void restore(const Action& action);
  bool may_restore(Index machine) const;
  bool apply_to_restored(Index keymaster, Duration isolation);

  // operator_terms.cpp
  bool give_root();
  bool prepare_succession();
  void steal(const Action& action);
  void harm(AuthorityThief& thief, const Machines& victims);
  bool is_convicted(Index machine) const;
  TermPlan plan_term(bool is_planned) const;
  Machines adopt_term(SuccessionPtr order);
  void succeed(const Action& action);
  void force_order(const Action& action);
  void carry_out(const Action& action, SuccessionPtr order, const std::function<void()>& give);
  void attend_term();
  void restart_stopped(Index machine);

  // operator_proposals.cpp
  SuccessionPtr propose_at(Index node);
  void propose(const Action& action);
  bool undoes_renewal(const Succession& order) const;
  bool lists_fleet(const Succession& order) const;
  std::optional<Index> find_accepting_node();
  Machines revoked_in(const Succession& order) const;
  void evict_again(const Machines& banned);
  void revoke_at(Index by, Index machine);
  void evict(const Action& action);
  void promote(const Action& action);

  Run& run_;
  World& world_;
  Cast& cast_;
  const Scenario& scenario_;
  const Duration period_;
  ViewPtr newest_view_;  // that any honest member has held
  Instant faults_until_;
  std::map<Index, Instant> leaving_since_;
  std::set<Index> left_without_vote_;
  std::map<Index, Backup> backups_;
  std::deque<Invitation> invitations_;
  std::set<Index> learnt_;  // invited machines that are in the authority's ledger
  std::size_t applicants_ = 0;
  bool is_post_quantum_ = false;
  SuccessionPtr proposal_;  // signed, and not yet used
  std::optional<Index> proposer_;
  Instant gives_order_from_;  // until then, only a revoked member spreads it
  std::deque<AuthorityThief> thieves_;
  bool is_list_leaked_ = false;
  bool owes_renewal_ = false;  // an order has undone one
  std::vector<double> succession_seconds_;
};

}  // namespace quorumor::sim
