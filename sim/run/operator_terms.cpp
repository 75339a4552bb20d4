// The operations of the root: naming it, and its orders, planned or after a thief has used the authority's key.
#include "services/succession/terms.h"
#include "services/views/chain/view_order.h"
#include "sim/cast/inspect.h"
#include "sim/measure/parts.h"
#include "sim/run/operator.h"
#include "sim/run/run_parts.h"
#include "sim/world/succession.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <limits>

namespace quorumor::sim {
namespace {

constexpr std::size_t kThiefMachinesDefault = 2;
constexpr int kThiefJoinPeriods = 10;
constexpr int kForcedPeriods = 10;          // until the operator reacts to a forced order
constexpr std::size_t kWritesOfChange = 6;  // the order, the credential, the ring, the verdicts, the views, the members

// Victims get these in turn.
constexpr std::array kMisdeedTurns{Misdeed::revoke,      Misdeed::stop,   Misdeed::raise_serial,
                                   Misdeed::replace_key, Misdeed::revoke, Misdeed::force_leave,
                                   Misdeed::rename,      Misdeed::revoke, Misdeed::raise_generation};

// Pins the next root at one of the machines. Each other one pins the next root, pins the present one, or stays as it
// is. Returns the rolling restart that makes the settings count.
Action pin_roots(World& world, std::vector<World::Index> machines, Rng& rng) {
  const std::array roots{next_root_keys(world).root.fingerprint(), present_root_keys(world).root.fingerprint()};
  rng.shuffle(std::span(machines));
  Action restart;
  restart.what = Action::What::roll;
  restart.who.kind = Picks::Kind::listed;
  for (const World::Index i : machines) {
    const auto choice = i == machines.front() ? 0 : static_cast<std::size_t>(rng.below(2 * roots.size()));
    if (choice >= roots.size()) continue;
    world.set_root_setting(i, roots[choice]);
    restart.who.ranges.emplace_back(i, i);
  }
  return restart;
}

// Once a machine pins the next root, every order must change to that root.
bool is_next_root_pinned(const World& world) {
  const Digest next = next_root_keys(world).root.fingerprint();
  for (World::Index i = 0; i < world.size(); ++i) {
    if (world.root_setting(i) == next) return true;
  }
  return false;
}

// Only the processes that pin the new root get the order, because all others must obey the stolen root.
void offer_to_pinned(World& world, const Cast& cast, const Succession& forged) {
  for (World::Index i = 0; i < cast.size(); ++i) {
    if (!cast.is_reader(i) || world.peek(i).authorities().pinned_root() != forged.term().root.fingerprint()) continue;
    give_order(world, i, forged);
  }
}

}  // namespace

// False if no member has taken the root.
bool Operator::give_root() {
  if (world_.term() > 1) return true;
  const Machines all = members();
  const auto by = any_of(all);
  if (!by) return false;
  run_.note("name-root", *by);
  if (name_root(world_, *by, root_keys())) return false;
  expect("the root", all,
         [this](Index i) { return !cast_.is_reader(i) || world_.peek(i).authorities().trusted_root().has_value(); });
  return true;
}

// An order needs a root, and a keymaster that begins the first epoch.
bool Operator::prepare_succession() {
  const auto has_keymaster = [this] {
    return std::ranges::any_of(members(), [this](Index i) { return has_role(i, kKeymasterRole); });
  };
  if (world_.term() + 2 > kTermsMax || dialable_members().empty()) return false;
  if (world_.chain().empty() && !give_root()) return false;
  if (!has_keymaster()) wait_ready({add_machine(0)});
  return has_keymaster();
}

// --- the thief ---

void Operator::steal(const Action& action) {
  const Machines victims = choose(action), seeds = dialable_members();
  on_fault(world_.now());
  cast_.steal(world_.term());
  AuthorityThief& thief = thieves_.emplace_back(world_);
  for (std::size_t left = action.count > 0 ? action.count : kThiefMachinesDefault; left > 0; --left) {
    const Index machine = thief.admit(seeds, scenario_.cluster.config);
    cast_.add_thief();
    world_.start(machine);
    run_.ablate(machine);
  }
  wait_until([&] { return thief.has_joined(); }, kThiefJoinPeriods * period_);
  sleep(period_);
  thief.endorse_own_key();
  if (thief.rotate()) run_.mark("the thief rotates");
  run_.mark("the thief begins era " + std::to_string(thief.begin_highest_era()));
  sleep(2 * period_);
  harm(thief, victims);
  sleep(action.lasts.value_or(period_));
}

// One thief in four then stops all its victims.
void Operator::harm(AuthorityThief& thief, const Machines& victims) {
  auto turn = static_cast<std::size_t>(run_.rng_.below(kMisdeedTurns.size()));
  for (const Index victim : victims) {
    const Misdeed misdeed = kMisdeedTurns[turn++ % kMisdeedTurns.size()];
    cast_.make_victim(victim, thief.name_after(victim, misdeed));
    run_.disturb(victim);
    run_.note("is harmed", victim);
    thief.harm(victim, misdeed);
  }
  if (run_.rng_.below(4) != 0) return;
  sleep(period_);
  run_.mark("the thief stops its victims");
  for (const Index victim : victims) thief.harm(victim, Misdeed::stop);
}

// --- the order ---

bool Operator::is_convicted(Index machine) const {
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_[i].byzantine || !world_.is_running(i)) continue;
    if (!world_.peek(i).verdicts().proof_of(world_.id(machine)).record.empty()) return true;
  }
  return false;
}

// The first view has the running machines, in the order of the last view that no thief has made.
TermPlan Operator::plan_term(bool is_planned) const {
  TermPlan plan{.is_planned = is_planned, .features = is_post_quantum_ ? kPostQuantum : 0};
  for (Index i = 0; i < cast_.size(); ++i) {
    const Cast::Role& role = cast_[i];
    if (role.is_twin || role.is_thief || role.is_discarded || role.revoked || world_.is_left_out(i)) continue;
    if (role.byzantine && is_convicted(i)) continue;
    plan.members.push_back(i);
    plan.renewed[i] = run_.newest_serial_of(i);
  }
  plan.changes_root = is_next_root_pinned(world_);
  if (!newest_view_) return plan;
  plan.voting = newest_view_->voting;
  const auto runs = [this](Index i) { return cast_[i].running; };
  const auto may_vote = [&](Index i) { return ViewMember::of(world_.ledger_entry(i)).may_vote(plan.voting); };
  std::ranges::copy_if(plan.members, std::back_inserter(plan.view), runs);
  if (std::ranges::none_of(plan.view, may_vote)) {
    std::ranges::copy_if(plan.members, std::back_inserter(plan.view), may_vote);
  }
  std::ranges::stable_sort(plan.view, {}, [this](Index i) {
    const ViewMember* const member = newest_view_->find(world_.id(i));
    return member != nullptr ? member->rank : std::numeric_limits<std::uint64_t>::max();
  });
  return plan;
}

// The new authority knows every listed machine, and the former one's invitations are void. Returns the honest ones.
Operator::Machines Operator::adopt_term(SuccessionPtr order) {
  world_.begin_term(next_authority(world_), std::move(order));
  Machines listed;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (world_.is_left_out(i)) continue;
    run_.issued_[i] = std::max(run_.issued_[i], world_.ledger_entry(i).serial);
    learnt_.insert(i);
    if (!cast_[i].byzantine && !cast_[i].revoked) listed.push_back(i);
  }
  invitations_.clear();
  proposal_ = nullptr;
  proposer_.reset();
  run_.era_ = first_era_of(world_.term());
  if (const auto first = decode_view_order(world_.order().first_view())) newest_view_ = first->view;
  return listed;
}

void Operator::succeed(const Action& action) {
  if (!prepare_succession()) return;
  if (action.changes_root) {
    run_.mark("pins roots");
    roll(pin_roots(world_, plan_term(true).members, run_.rng_));
    proposal_ = nullptr;
    if (!prepare_succession()) return;
  }
  const bool is_planned = action.what != Action::What::leak;
  const Instant began = world_.now();
  if (const auto node = is_planned ? find_accepting_node() : std::nullopt) {
    return carry_out(action, proposal_, [this, to = *node] {
      run_.note(std::string(kPlannedOrder), to);
      give_order(world_, to, world_.order());
    });
  }
  if (!is_planned) steal(action);
  const ClusterPart& cluster = scenario_.cluster;
  if (!is_planned && (cluster.protocol != Protocol::quorumor || !cluster.defenses.succession)) return;
  if (is_planned && is_calm_since(began)) {
    run_.mark(std::string(kOverdue) + "an order that `apply` accepts");
  }
  SuccessionPtr order =
      sign_succession(world_, present_root_keys(world_), next_authority(world_), plan_term(is_planned));
  if (!order) return run_.mark("gave up on the root's order");
  carry_out(action, std::move(order),
            [&] { run_.mark(is_planned ? std::string(kPlannedOrder) : "succession after a leak"); });
}

// A revoked member starts with its copy of the order. If there is none, or if the order would strand machines, the
// operator goes first.
void Operator::force_order(const Action& action) {
  const auto by = proposal_ && lists_fleet(*proposal_) ? any_of(revoked_in(*proposal_)) : std::nullopt;
  if (!by || cast_[*by].is_discarded || world_.is_running(*by)) return succeed(action);
  on_fault(world_.now());
  gives_order_from_ = world_.now() + kForcedPeriods * period_;
  carry_out(action, proposal_, [this, machine = *by] {
    run_.note("forces the order", machine);
    place_order(world_, machine, world_.order());
    run_.start_member(machine);
  });
}

void Operator::carry_out(const Action& action, SuccessionPtr order, const std::function<void()>& give) {
  const bool is_first_order = world_.term() == 1;
  const std::vector<SuccessionPtr> forgeries = forge_root_changes(world_, *order);
  const Machines banned = revoked_in(*order), listed = adopt_term(std::move(order));
  for (const SuccessionPtr& forged : forgeries) offer_to_pinned(world_, cast_, *forged);
  owes_renewal_ = undoes_renewal(world_.order());
  const Index faller = action.cuts_power ? any_of(listed).value_or(World::kNobody) : World::kNobody;
  std::uint64_t meddler = 0;
  if (faller != World::kNobody) {
    on_fault(world_.now());
    run_.falls_last_[faller] = 2 * period_;
    meddler = fall_while_entering(world_, faller, static_cast<std::size_t>(run_.rng_.below(kWritesOfChange)));
  }
  const Instant ordered_at = world_.now();
  give();
  if (is_first_order) attend_term();
  if (action.what == Action::What::leak) thieves_.back().press();
  const auto is_together = [this](Index i) {
    return !cast_[i].running || (is_in_term(i) && is_ready(i) && sees_all_alive(i));
  };
  if (expect("the new term", listed, is_together)) succession_seconds_.push_back(seconds_of(world_.now() - ordered_at));
  if (faller != World::kNobody) world_.remove_meddler(faller, meddler);
  if (owes_renewal_) renew_all();
  if (banned.empty()) return;
  sleep(kForcedPeriods * period_);
  evict_again(banned);
  // The first view of a forced order may need the votes of banned members.
  const auto votes = [this](Index i) { return newest_view_ && newest_view_->voter_index(world_.id(i)); };
  const auto lost = static_cast<std::size_t>(std::ranges::count_if(banned, votes));
  if (lost > 0 && newest_view_->voters.size() - lost < newest_view_->quorum()) restart_views();
}

// Once a second, from the first order to the end of the run.
void Operator::attend_term() {
  world_.call_at(world_.now() + 1s, [this] { attend_term(); });
  if (const auto by = owes_renewal_ ? any_of(members()) : std::nullopt) publish_renewals(*by);
  Machines behind;
  bool is_held = world_.now() < gives_order_from_;
  for (Index i = 0; i < cast_.size(); ++i) {
    const Cast::Role& role = cast_[i];
    if (role.byzantine || role.revoked || !role.running || role.paused || world_.is_left_out(i)) continue;
    const bool is_stopped = role.is_captive && look_into(world_, i).silent && !world_.peek(i).asks_for_term();
    if (is_stopped && !is_in_term(i)) restart_stopped(i);
    if (!role.running) continue;
    // A machine that was admitted after the order may lack it.
    is_held = is_held || (is_in_term(i) && world_.peek(i).services().get<Terms>().present() != nullptr);
    if (!is_in_term(i)) behind.push_back(i);
  }
  if (const auto to = is_held ? std::nullopt : any_of(behind)) {
    run_.note("gets the order", *to);
    give_order(world_, *to, world_.order());
  }
  const auto has_list = [](const AuthorityThief& thief) { return thief.lists_obtained() > 0; };
  if (std::ranges::any_of(thieves_, has_list) && !std::exchange(is_list_leaked_, true)) {
    run_.mark(std::string(kListLeaked));
  }
}

// The agent has exited. One without a root does not ask for an order, so it gets the file; some others do too.
void Operator::restart_stopped(Index machine) {
  const bool gets_file = !world_.peek(machine).authorities().trusted_root() || run_.rng_.below(4) == 0;
  run_.stop_member(machine, Fault::crash);
  if (gets_file) place_order(world_, machine, world_.order());
  run_.start_member(machine);
}

void Operator::report(RunResult& out) const {
  if (scenario_.has_successions()) put_samples(out, "succession_s", succession_seconds_);
  for (const AuthorityThief& thief : thieves_) {
    std::uint64_t successes = thief.lists_obtained();
    for (Index i = 0; i < cast_.size(); ++i) {
      const bool is_member = !cast_[i].byzantine && !cast_[i].revoked && world_.is_running(i);
      successes += is_member && find_thief_gain(world_, thief.machines(), i) ? 1 : 0;
    }
    out.figures["adversary_acts"] += static_cast<double>(thief.acts());
    out.figures["adversary_successes"] += static_cast<double>(successes);
  }
}

}  // namespace quorumor::sim
