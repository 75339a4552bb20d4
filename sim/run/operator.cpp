// The steps that operations share: waiting, choosing machines, and stopping them.
#include "sim/run/operator.h"

#include "services/views/operations.h"
#include "sim/cast/inspect.h"
#include "sim/cast/view_watch.h"
#include "sim/run/run_parts.h"
#include "sim/world/succession.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

using What = Action::What;

constexpr int kLooksPerPeriod = 20;
constexpr int kCalmAfterPeriods = 3;
constexpr std::uint32_t kCalmLossPpmMax = 20'000;
constexpr Duration kWaitMax = 60s;  // and as many probe periods
constexpr std::size_t kSeedsMax = 3;

}  // namespace

Operator::Operator(Run& run)
    : run_(run),
      world_(run.world_),
      cast_(run.cast_),
      scenario_(run.scenario_),
      period_(scenario_.cluster.config.probe_interval) {}

void Operator::work() {
  std::vector<const Action*> operations;
  for (const Action& action : scenario_.actions) {
    if (is_operation(action.what)) operations.push_back(&action);
  }
  std::ranges::stable_sort(operations, {}, &Action::at);
  for (const Action* const action : operations) {
    sleep(run_.stage_.began + action->at - world_.now());
    if (run_.is_stopped()) return;
    run_.mark(std::string("operation: ") + to_string(action->what));
    perform(*action);
    refresh_seeds();
  }
  // The last machine of a cluster dials the members that it remembers for up to two minutes, and then joins alone.
  const Machines remaining = world_.term() > 1 ? plan_term(true).members : Machines{};
  if (remaining.size() == 1 && cast_[remaining.front()].running) {
    wait_until([this] { return !members().empty(); }, 2min);
  }
}

void Operator::perform(const Action& action) {
  switch (action.what) {
    case What::roll: return roll(action);
    case What::replace: return replace(action);
    case What::grow: return grow(action);
    case What::shrink: return shrink(action);
    case What::stop: return stop_some(action);
    case What::start: return start_some(action);
    case What::lose: return lose(action);
    case What::invite: return invite_some(action);
    case What::reinstall: return reinstall(action);
    case What::close_invitations: close_invitations(); return;
    case What::renew_all: return renew_all();
    case What::enable: return enable(action);
    case What::backup: return back_up(action);
    case What::restore:
      return action.peers.kind == Picks::Kind::none ? restore(action) : restore_into_partition(action);
    case What::name_root: give_root(); return;
    case What::promote: return promote(action);
    case What::evict: return evict(action);
    case What::propose: return propose(action);
    case What::force_order: return force_order(action);
    case What::succeed:
    case What::leak: return succeed(action);
    default: QUORUMOR_ASSERT(!is_operation(action.what));
  }
}

void Operator::start_remaining() {
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_[i].byzantine && !cast_[i].revoked && !world_.is_running(i)) run_.start_member(i);
  }
  refresh_seeds();
}

void Operator::on_event(const Recorded& r) {
  if (!cast_.is_honest(r.node)) return;
  const Event& event = r.event;
  const NewView* const news = new_view_in(event);
  if (news != nullptr && (!newest_view_ || newest_view_->number < news->view->number)) newest_view_ = news->view;
  const auto since = leaving_since_.find(r.node);
  if (event.kind != Event::Kind::left || since == leaving_since_.end()) return;
  const bool is_early =
      r.at < since->second + world_.clock(r.node).world_duration_of(scenario_.cluster.config.leave_linger - 1us);
  if (is_early && !world_.peek(r.node).read(ReadViewStatus{}).is_voter) left_without_vote_.insert(r.node);
}

void Operator::on_fault(Instant until) {
  faults_until_ = std::max(faults_until_, until);
  cast_.set_calm_since(std::nullopt);
}

// --- waiting ---

bool Operator::wait_until(const std::function<bool()>& done, Duration limit) {
  const Instant end = world_.now() + limit;
  for (look_for_calm(); !done(); look_for_calm()) {
    if (world_.now() >= end || run_.is_stopped()) return false;
    run_.run_for(std::min(period_ / kLooksPerPeriod, end - world_.now()));
  }
  return true;
}

void Operator::sleep(Duration duration) {
  wait_until([] { return false; }, duration);
}

Duration Operator::wait_max() const { return std::max(kWaitMax, kWaitMax / 1s * period_); }

bool Operator::expect(const char* what, const Machines& machines, const std::function<bool(Index)>& done) {
  const Instant began = world_.now();
  if (wait_until([&] { return std::ranges::all_of(machines, done); }, wait_max())) return true;
  const bool is_promised = is_calm_since(began) && !run_.is_stopped();
  run_.note(std::string(is_promised ? kOverdue : "gave up on ") + what, *std::ranges::find_if_not(machines, done));
  return false;
}

// A member that remembers others has not joined until one answers, so `wait` is of no use on the only running machine.
bool Operator::wait_ready(const Machines& machines) {
  std::size_t running = 0;
  for (Index i = 0; i < cast_.size(); ++i) running += cast_[i].running ? 1 : 0;
  if (running == 1 && machines.size() == 1 && cast_[machines.front()].running) return true;
  return expect("`wait`", machines, [this](Index i) { return is_ready(i); });
}

// --- what the operator sees ---

// The running members of `who`, in a random order.
Operator::Machines Operator::choose(const Action& action) {
  Machines out = pick(action.who, world_, cast_, Eligible::running, run_.rng_);
  std::erase_if(out, [this](Index i) {
    return !cast_[i].running || !cast_.is_honest(i) || cast_[i].revoked || !is_in_term(i);
  });
  run_.rng_.shuffle(std::span(out));
  return out;
}

// The honest members that would take a command.
Operator::Machines Operator::members() const {
  Machines out;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_.is_reader(i) || !is_in_term(i)) continue;
    const NodeParts& state = look_into(world_, i);
    if (state.joined && !state.leaving && !state.silent) out.push_back(i);
  }
  return out;
}

Operator::Machines Operator::dialable_members() const {
  Machines out = members();
  std::erase_if(out, [this](Index i) { return !is_public(world_, i); });
  return out;
}

std::optional<Operator::Index> Operator::any_of(const Machines& machines) {
  if (machines.empty()) return std::nullopt;
  return machines[static_cast<std::size_t>(run_.rng_.below(machines.size()))];
}

bool Operator::is_ready(Index machine) const {
  return cast_.is_reader(machine) && look_into(world_, machine).joined &&
         world_.peek(machine).read(ReadViewStatus{}).is_ready;
}

bool Operator::has_role(Index machine, std::string_view role) const {
  return world_.credential(machine).credential.has_role(role);
}

bool Operator::is_named_voter(Index machine) const { return has_role(machine, kVoterRole); }

// All running machines have joined, and hold the newest view, which lists exactly them.
bool Operator::is_agreed() const {
  // A thief's machines run too, and so does a revoked machine that has restarted after a crash.
  const auto is_outcast = [this](Index i) {
    return cast_[i].running && cast_[i].revoked && look_into(world_, i).silent;
  };
  bool has_outsiders = !thieves_.empty();
  for (Index i = 0; i < cast_.size(); ++i) has_outsiders = has_outsiders || is_outcast(i);
  std::size_t running = 0;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_[i].running || is_outcast(i)) continue;
    ++running;
    if (!look_into(world_, i).joined || !is_in_term(i)) return false;
    if (has_outsiders && cast_.is_honest(i) && !sees_all_alive(i)) return false;
    if (!newest_view_) continue;
    const ViewStatus status = world_.peek(i).read(ReadViewStatus{});
    if (!status.in_touch || !status.is_member || status.view->number != newest_view_->number) return false;
  }
  const bool are_alive = has_outsiders || world_.all_alive();
  return running > 0 && (!newest_view_ || newest_view_->members.size() == running) && are_alive;
}

// Of the honest machines that run.
bool Operator::sees_all_alive(Index reader) const {
  for (Index i = 0; i < cast_.size(); ++i) {
    if (i == reader || !cast_[i].running || cast_[i].byzantine || cast_[i].revoked) continue;
    if (world_.state_of(i, reader) != MemberState::alive) return false;
  }
  return true;
}

bool Operator::is_clean_run() const {
  const LinkProfile& network = scenario_.network;
  Duration latency = network.latency.value_or(Latency{}).most;
  for (const ZoneLink& link : scenario_.zone_links) {
    latency = std::max(latency, link.profile.latency.value_or(Latency{}).most);
  }
  const Duration round_trip = 2 * (latency + network.reorder_delay.value_or(Duration{}));
  return scenario_.adversaries.empty() && thieves_.empty() && !world_.is_routed() && !scenario_.latency_matrix &&
         network.loss_ppm.value_or(0) <= kCalmLossPpmMax && round_trip < scenario_.cluster.config.probe_timeout / 2;
}

void Operator::look_for_calm() {
  if (is_calm() || world_.now() - kCalmAfterPeriods * period_ < faults_until_ || !is_clean_run()) return;
  const auto runs = [this](const ViewVoter& voter) {
    const auto machine = world_.find(voter.id);
    return machine && cast_[*machine].running;
  };
  if (newest_view_ && !std::ranges::all_of(newest_view_->voters, runs)) return;
  if (!is_agreed()) return;
  cast_.set_calm_since(world_.now());
  run_.mark("calm");
}

// --- stopping ---

// As many of these machines as the cluster can do without.
Operator::Machines Operator::spare(const Machines& machines) const {
  Machines staying = members(), out;
  for (const Index machine : machines) {
    Machines others = staying;
    std::erase(others, machine);
    const auto is_dialable = [this](Index i) { return is_public(world_, i); };
    if (others.size() < 3 * cast_.byzantine() || std::ranges::none_of(others, is_dialable)) continue;
    staying = std::move(others);
    out.push_back(machine);
  }
  return out;
}

// Sends SIGTERM, and waits for the processes to end. Returns the machines that have left.
Operator::Machines Operator::stop(const Machines& machines, Duration gap) {
  std::map<Index, std::uint64_t> boots;
  for (const Index i : machines) {
    if (!cast_[i].running || cast_[i].paused) continue;
    boots[i] = world_.boot(i);
    leaving_since_[i] = world_.now();
    left_without_vote_.erase(i);
    run_.leave_member(i);
    sleep(gap);
  }
  const auto has_ended = [this](const auto& process) { return world_.boot(process.first) != process.second; };
  wait_until([&] { return std::ranges::all_of(boots, has_ended); }, kWaitMax + scenario_.cluster.config.leave_linger);
  Machines out = machines;
  std::erase_if(out, [&](Index i) { return !boots.contains(i) || !cast_[i].left; });
  return out;
}

// Requires: the named voters among them have retired.
void Operator::decommission(const Machines& machines) {
  const Instant began = world_.now();
  for (const Index i : stop(machines)) {
    const bool everybody_votes = newest_view_ && newest_view_->voting == Voting::everybody;
    if (!everybody_votes || is_calm_since(began) || left_without_vote_.contains(i)) discard(i);
  }
}

void Operator::discard(Index machine) {
  cast_.discard(machine);
  run_.note("discard", machine);
}

// --- seeds ---

// Members first, and then machines that may start later.
Operator::Machines Operator::seeds_for(Index machine) {
  Machines out, others;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (i == machine || cast_[i].byzantine || cast_[i].is_discarded || cast_[i].revoked || !is_public(world_, i))
      continue;
    const bool is_member =
        world_.is_running(i) && is_in_term(i) && look_into(world_, i).joined && !look_into(world_, i).leaving;
    (is_member ? out : others).push_back(i);
  }
  run_.rng_.shuffle(std::span(out));
  out.insert(out.end(), others.begin(), others.end());
  out.resize(std::min(out.size(), kSeedsMax));
  return out;
}

void Operator::refresh_seeds() {
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_[i].running || cast_[i].paused || !world_.is_running(i)) continue;
    if (std::ranges::any_of(world_.spec(i).seeds, [this](Index seed) { return cast_.is_reader(seed); })) continue;
    world_.set_seeds(i, seeds_for(i));
    std::vector<Endpoint> endpoints;
    for (const Index seed : world_.spec(i).seeds) endpoints.push_back(world_.endpoint_for(i, seed));
    if (!endpoints.empty()) world_.join(i, endpoints);
  }
}

}  // namespace quorumor::sim
