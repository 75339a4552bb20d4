// The operations that start, stop, add and remove machines.
#include "services/views/operations.h"
#include "sim/cast/inspect.h"
#include "sim/run/operator.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr int kCalmWaitPeriods = 30;

// `size` 0 gives one batch.
std::vector<Operator::Machines> batches_of(const Operator::Machines& machines, std::size_t size) {
  std::vector<Operator::Machines> out;
  for (const Operator::Index machine : machines) {
    if (out.empty() || out.back().size() == size) out.emplace_back();
    out.back().push_back(machine);
  }
  return out;
}

}  // namespace

// A successor has the roles and the zone of its predecessor, and a public address if that had one.
Operator::Index Operator::add_machine(std::optional<Index> predecessor, std::optional<InvitedNode> invited,
                                      bool keeps_name) {
  const Index machine = world_.size();
  NodeSpec spec;
  spec.name = "n" + std::to_string(machine);
  spec.config = scenario_.cluster.config;
  spec.zone = static_cast<std::uint32_t>(machine % scenario_.cluster.zones);
  spec.invited = std::move(invited);
  if (predecessor) {
    spec.roles = world_.spec(*predecessor).roles;
    spec.zone = world_.spec(*predecessor).zone;
  }
  if (predecessor && keeps_name) {
    const Credential& former = world_.credential(*predecessor).credential;
    spec.name = former.name;
    spec.not_before = former.not_before + 1s;  // the newer credential holds the name
  }
  const bool stays_public = predecessor && is_public(world_, *predecessor);
  if (!stays_public) spec.router = run_.placement_.router_for(world_, machine);
  world_.add(std::move(spec));
  cast_.add();
  if (!stays_public && !scenario_.ports.empty()) run_.set_ports(machine);
  run_.start_member(machine);
  return machine;
}

// As a deployment tool does, it stops at the first batch that does not become ready.
void Operator::roll(const Action& action) {
  for (const Machines& batch : batches_of(choose(action), std::max<std::size_t>(action.count, 1))) {
    const Machines stopped = stop(batch);
    sleep(action.lasts.value_or(Duration{}));
    for (const Index i : stopped) {
      if (!world_.is_running(i)) run_.start_member(i);
    }
    if (!wait_ready(stopped)) return;
  }
}

void Operator::replace(const Action& action) {
  if (action.returns) return replace_stolen(action);
  Machines voters, others;
  for (const Index i : choose(action)) (is_named_voter(i) ? voters : others).push_back(i);
  for (const Machines& batch : batches_of(others, action.count)) replace_batch(batch, action.overlaps);
  for (const Index voter : voters) {
    if (wait_ready({add_machine(voter)})) retire(voter);
    refresh_seeds();
  }
}

void Operator::replace_batch(const Machines& batch, bool overlaps) {
  const Machines predecessors = overlaps ? batch : spare(batch);
  if (!overlaps) decommission(predecessors);
  Machines successors;
  for (const Index i : predecessors) successors.push_back(add_machine(i));
  if (wait_ready(successors) && overlaps) decommission(predecessors);
  refresh_seeds();
}

// Where everybody votes, both machines of the name may be voters when they are revoked.
bool Operator::can_lose_with_namesake(Index machine) const {
  if (has_role(machine, kKeymasterRole) || is_named_voter(machine) || spare({machine}).empty()) return false;
  if (!newest_view_ || newest_view_->voting == Voting::named) return true;
  const AgreedView& view = *newest_view_;
  const std::size_t voters = view.voters.size() + 1;
  const std::size_t quorum = std::max(named_quorum(voters, view.beta_ppm), (voters + view.tolerated) / 2 + 1);
  return is_agreed() && voters >= quorum + 2 + view.retained.size() + cast_.byzantine();
}

// `authority revoke NAME` means every id of the name, also those that have left or are superseded.
Operator::Machines Operator::revoke_name(const std::string& name) {
  const auto has_name = [&](Index i) { return world_.credential(i).credential.name == name; };
  Machines others = members(), revoked;
  std::erase_if(others, has_name);
  const auto by = any_of(others);
  if (!by) return revoked;
  on_fault(world_.now());
  for (Index i = 0; i < cast_.size() && cast_.is_reader(*by); ++i) {
    if (!has_name(i) || cast_[i].revoked || !is_in_term(i)) continue;
    run_.disturb(i);
    revoke_at(*by, i);
    revoked.push_back(i);
  }
  return revoked;
}

// A machine disappears, and a spare gets its name. The former machine returns before the operator revokes that name, or
// afterwards, or never.
void Operator::replace_stolen(const Action& action) {
  wait_until([this] { return is_agreed(); }, kCalmWaitPeriods * period_);
  Machines chosen = choose(action);
  std::erase_if(chosen, [this](Index i) { return !can_lose_with_namesake(i); });
  if (chosen.empty()) return;
  const Index former = chosen.front();
  const auto may_return = [&] {
    if (run_.rng_.below(3) != 0 && !world_.is_running(former)) run_.start_member(former);
    sleep(action.lasts.value_or(period_));
  };
  on_fault(world_.now());
  if (run_.rng_.below(2) == 0) {
    run_.stop_member(former, Fault::crash);
  } else {
    stop({former});
  }
  wait_ready({add_machine(former, std::nullopt, true)});
  may_return();
  const Machines revoked = revoke_name(world_.credential(former).credential.name);
  may_return();
  for (const Index i : revoked) {
    if (world_.is_running(i)) run_.stop_member(i, Fault::crash);
  }
}

// `leave --retire`. A voter that refuses, or whose process ends meanwhile, stays in the fleet.
void Operator::retire(Index voter) {
  if (!cast_.is_reader(voter)) return;
  const Instant began = world_.now();
  const std::uint64_t boot = world_.boot(voter);
  run_.note("retire-voter", voter);
  if (bring(world_, voter, [&](NodeCore& core) { return core.call(world_.now_of(voter), RetireVote{}); })) {
    return run_.note(std::string(is_calm_since(began) ? kOverdue : "gave up on ") + "`leave --retire`", voter);
  }
  const bool is_over = expect("the retirement", {voter}, [&](Index i) {
    return world_.boot(i) != boot || world_.peek(i).read(ReadViewStatus{}).is_relieved;
  });
  if (world_.boot(voter) != boot) return;
  if (!is_over) {
    if (!stop({voter}).empty()) run_.start_member(voter);
    return;
  }
  decommission({voter});
  // The manual advises a revocation too, but the views must not depend on it.
  const auto by = any_of(members());
  if (!cast_[voter].is_discarded || !by || run_.rng_.below(2) == 0) return;
  revoke_at(*by, voter);
}

// With `for`, the rollout is cancelled after that time, wherever the newcomers have got to.
void Operator::grow(const Action& action) {
  Machines newcomers;
  for (std::size_t n = 0; n < action.count; ++n) newcomers.push_back(add_machine(std::nullopt));
  if (!action.lasts) {
    wait_ready(newcomers);
    return;
  }
  sleep(*action.lasts);
  decommission(spare(newcomers));
}

void Operator::shrink(const Action& action) {
  Machines chosen = choose(action);
  std::erase_if(chosen, [this](Index i) { return is_named_voter(i); });
  for (const Machines& batch : batches_of(chosen, action.count)) decommission(spare(batch));
}

void Operator::stop_some(const Action& action) {
  const Machines chosen = choose(action);
  on_fault(world_.now());
  if (action.cuts_power) {
    for (const Index i : chosen) run_.stop_member(i, Fault::crash);
  } else {
    stop(chosen, action.lasts.value_or(Duration{}));
  }
  on_fault(world_.now());
}

// Once all machines run again, or a quorum of the named voters does, the views must go on.
void Operator::start_some(const Action& action) {
  const auto is_startable = [this](Index i) {
    return !cast_[i].running && !cast_[i].is_discarded && !cast_[i].revoked && !cast_[i].byzantine;
  };
  Machines all, chosen = pick(action.who, world_, cast_, Eligible::stopped, run_.rng_);
  run_.rng_.shuffle(std::span(chosen));
  for (const Index i : chosen) {
    if (!is_startable(i)) continue;
    run_.start_member(i);
    sleep(action.lasts.value_or(Duration{}));
  }
  refresh_seeds();
  std::size_t voters = 0;
  for (Index i = 0; i < cast_.size(); ++i) {
    all.push_back(i);
    if (newest_view_ && cast_[i].running && newest_view_->voter_index(world_.id(i))) ++voters;
  }
  const bool has_quorum = newest_view_ && newest_view_->voting == Voting::named && voters >= newest_view_->quorum();
  const Instant began = world_.now();
  if (!is_clean_run() || faults_until_ > began || (!has_quorum && std::ranges::any_of(all, is_startable))) return;
  const auto is_over = [&] { return faults_until_ > began || is_agreed(); };
  if (!wait_until(is_over, liveness_limit(run_.stage_)) && !run_.is_stopped()) {
    run_.mark(std::string(kOverdue) + "one view of all running members");
  }
}

// No change of the view is under way in a calm cluster that agrees, so the present voters decide the next one.
bool Operator::can_lose(Index machine) const {
  if (!newest_view_ || (newest_view_->voting == Voting::named && !is_named_voter(machine))) return true;
  return is_calm() && is_agreed() && newest_view_->voters.size() > newest_view_->quorum();
}

// A named voter is then replaced: a forced leave ends its vote, and a new machine gets its roles.
void Operator::lose(const Action& action) {
  for (const Index i : choose(action)) {
    if (!wait_until([&] { return can_lose(i); }, kCalmWaitPeriods * period_)) continue;
    if (!cast_[i].running || spare({i}).empty()) continue;
    run_.stop_member(i, Fault::crash);
    discard(i);
    sleep(action.lasts.value_or(Duration{}));
    const auto by = any_of(members());
    if (!is_named_voter(i) || !by) continue;
    run_.note("force-leave", i);
    force_leave(world_, i, *by);
    wait_ready({add_machine(i)});
  }
}

// The worst time for a restore. The peers are cut off while the others decide views. Then the machine crashes, gets its
// old votes back, and reaches only those peers.
void Operator::restore_into_partition(const Action& action) {
  const Machines chosen = choose(action);
  const auto backup = chosen.empty() ? backups_.end() : backups_.find(chosen.front());
  if (backup == backups_.end()) return;
  const Index machine = backup->first;
  const Duration lasts = action.lasts.value_or(kCalmWaitPeriods * period_);
  Machines group = pick(action.peers, world_, cast_, Eligible::running, run_.rng_);
  on_fault(world_.now() + 2 * lasts);
  run_.isolate(group, lasts);
  sleep(lasts);
  if (!cast_[machine].running || run_.is_stopped()) return;
  run_.stop_member(machine, Fault::crash);
  world_.restore_disk(machine, backup->second.disk, /*kept=*/std::nullopt);
  world_.set_bundle(machine, backup->second.credential, backup->second.chain);
  run_.note("restore", machine);
  group.push_back(machine);
  run_.isolate(group, lasts);
  run_.start_member(machine);
  sleep(lasts);
}

}  // namespace quorumor::sim
