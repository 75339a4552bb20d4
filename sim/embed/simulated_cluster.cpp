#include "sim/embed/simulated_cluster.h"

#include "base/names.h"
#include "base/suggest.h"
#include "base/text.h"
#include "sim/world/authority.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace quorumor::sim {
namespace {

constexpr Duration kDelayMax = std::chrono::hours(1);
constexpr std::uint32_t kLiarRateMax = 10'000;

void check_member(const std::string& name, const simulation::MemberOptions& options) {
  const auto check_name = [](const char* what, const std::string& text) {
    if (is_valid_name(text)) return;
    throw UsageError(std::string(what) + " '" + one_line(text) + "' must be 1 to 64 of a-z, 0-9, '.', '_' and '-'");
  };
  check_name("the name", name);
  if (!options.zone.empty()) check_name("the zone", options.zone);
  for (const std::string& role : options.roles) check_name("the role", role);
  if (options.roles.size() > kRolesMax)
    throw UsageError("a member has at most " + std::to_string(kRolesMax) + " roles");
}

Latency checked_latency(Duration least, Duration most) {
  // Without latency, two programs that answer each other would stop the clock.
  if (least <= Duration{} || least > most || most > kDelayMax) {
    throw UsageError("a latency must be above 0 and at most 1 h, with the lower bound first");
  }
  return {Latency::Shape::uniform, least, most};
}

void check_lie(const std::string& name, const simulation::LiarOptions& options, const Credential& liar) {
  const Behaviour* const behaviour = find_behaviour(name);
  if (behaviour == nullptr) {
    std::vector<std::string> known;
    for (const Behaviour& one : behaviours()) known.emplace_back(one.name);
    const auto similar = suggest(name, known);
    throw UsageError("there is no behaviour '" + one_line(name) + "'; " +
                     (similar ? "did you mean " + *similar + "?" : "`quorumor-sim list --behaviours` prints all"));
  }
  if (!behaviour->insider) throw UsageError(name + " is an outsider's attack; choose a member's behaviour");
  // The first two restart machines behind the back of their programs.
  if (behaviour->needs_twins || name == "sybils" || behaviour->needs_nat) {
    throw UsageError(name + " needs machines or routers that only quorumor-sim has; choose another behaviour");
  }
  if (behaviour->needs_target && options.targets.empty()) throw UsageError(name + " needs LiarOptions::targets");
  if (name.starts_with(kKeymasterRole) && !liar.has_role(kKeymasterRole)) {
    throw UsageError(name + " needs a member with the role keymaster");
  }
  if (options.rate == 0 || options.rate > kLiarRateMax || options.delay <= Duration{} || options.delay > kDelayMax) {
    throw UsageError("a liar's rate must be 1 to 10,000, and its delay above 0 and at most 1 h");
  }
}

}  // namespace

SimulatedCluster::SimulatedCluster(std::uint64_t seed, Duration time_limit, Journal& journal)
    : seed_(seed), shared_(seed, time_limit, journal) {
  shared_.scheduler.set_after_step([this] { after_step(); });
}

// All nodes stop before the first program is destroyed, so that no destructor can make the cluster run.
// NOLINTNEXTLINE(bugprone-exception-escape): a failure during the teardown may end the test program
SimulatedCluster::~SimulatedCluster() {
  shared_.journal.checkpoint(shared_.elapsed(), world_.trace_hash());
  checks_.clear();
  for (Machine& machine : machines_) machine.liar.reset();
  for (const Machine& machine : machines_) {
    if (machine.process) machine.process->crash_node(Ending::process);
  }
  for (Machine& machine : machines_) machine.process.reset();
}

void SimulatedCluster::after_step() {
  shared_.journal.checkpoint(elapsed(), world_.trace_hash());
  if (is_checking_) throw UsageError("a check of Cluster::always must not let time pass");
  const std::unique_ptr<bool, void (*)(bool*)> until_return(&is_checking_, [](bool* flag) { *flag = false; });
  is_checking_ = true;
  for (const auto& check : checks_) check();
}

World::Index SimulatedCluster::index_of(const std::string& name) const {
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) throw UsageError("there is no member '" + one_line(name) + "'; start it first");
  return found->second;
}

std::vector<World::Index> SimulatedCluster::indices_of(const simulation::Names& members) const {
  std::vector<Index> out;
  for (const std::string& name : members) out.push_back(index_of(name));
  return out;
}

simulation::Names SimulatedCluster::names() const {
  simulation::Names out;
  for (Index i = 0; i < machines_.size(); ++i) out.push_back(world_.spec(i).name);
  return out;
}

// Checks also run while a program's constructor waits, and must be able to skip that member.
bool SimulatedCluster::is_running(const std::string& name) const {
  const auto& started = machines_[index_of(name)].process;
  return started && started->program().has_value();
}

SimulatedProcess& SimulatedCluster::process(const std::string& name) {
  const auto& running = machines_[index_of(name)].process;
  if (!running) throw UsageError(name + " has crashed; restart it first");
  return *running;
}

Node& SimulatedCluster::node(const std::string& name) {
  Node* const open = process(name).node();
  if (open == nullptr)
    throw UsageError(name + " has no open node; its program must call Node::start and keep the node");
  return *open;
}

void SimulatedCluster::add(const std::string& name, MakeProgram make, const simulation::MemberOptions& options) {
  check_member(name, options);
  if (by_name_.contains(name)) throw UsageError(name + " exists already; use `restart`, or another name");
  if (machines_.size() == kMachinesMax) throw UsageError("a simulated cluster has at most 1,000 members");
  NodeSpec spec;
  spec.name = name;
  spec.roles = options.roles;
  spec.signed_zone = options.zone;
  by_name_[name] = world_.add(std::move(spec));
  cast_.add();
  machines_.push_back({.make = std::move(make)});
  restart(name);
}

void SimulatedCluster::crash(const std::string& name, simulation::Crash kind) {
  SimulatedProcess& victim = process(name);
  if (victim.is_busy())
    throw UsageError(name + " is in a task, a callback or a waiting method; crash it after that has returned");
  const bool is_machine = kind == simulation::Crash::machine;
  note((is_machine ? "crash the machine of " : "crash ") + name);
  victim.crash_node(is_machine ? Ending::machine : Ending::process);
  Machine& machine = machines_[index_of(name)];
  SimulatedProcess::Files saved = machine.files;  // a real crash runs no destructors
  machine.process.reset();
  machine.files = std::move(saved);
}

void SimulatedCluster::restart(const std::string& name) {
  const Index index = index_of(name);  // `name` may belong to the process that crashes here
  Machine& machine = machines_[index];
  if (machine.process) crash(name, simulation::Crash::process);
  note("start " + world_.spec(index).name);
  machine.process = std::make_unique<SimulatedProcess>(shared_, index, machine.files);
  try {
    machine.process->start(machine.make);
  } catch (...) {
    machine.process.reset();
    throw;
  }
  shared_.scheduler.rethrow_failure();
}

void SimulatedCluster::pause(const std::string& name) {
  process(name).set_paused(true);
  note("pause " + name);
}

void SimulatedCluster::resume(const std::string& name) {
  process(name).set_paused(false);
  note("resume " + name);
}

void SimulatedCluster::partition(const simulation::Names& side) {
  NetworkModel::Links links{indices_of(side), {}};
  for (Index i = 0; i < machines_.size(); ++i) {
    if (std::ranges::count(links.from, i) == 0) links.to.push_back(i);
  }
  world_.network().cut(links);
  note("partition " + comma_list(side));
}

void SimulatedCluster::cut(const std::string& from, const std::string& to) {
  world_.network().cut(index_of(from), index_of(to));
  note("cut the link from " + from + " to " + to);
}

void SimulatedCluster::delay(const std::string& name, Duration latency) {
  LinkProfile profile;
  profile.latency = checked_latency(latency, latency);
  world_.network().set_sender(index_of(name), profile);
  world_.network().set_receiver(index_of(name), profile);
  note("delay " + name + " by " + Journal::time_text(latency));
}

void SimulatedCluster::heal() {
  world_.network().mend_all();
  world_.network().clear_exceptions();
  note("heal the network");
}

void SimulatedCluster::set_latency(Duration least, Duration most) {
  LinkProfile profile = world_.network().everywhere();
  profile.latency = checked_latency(least, most);
  world_.network().set_everywhere(profile);
  note("latency from " + Journal::time_text(least) + " to " + Journal::time_text(most));
}

void SimulatedCluster::set_loss(double probability) {
  if (std::isnan(probability) || probability < 0 || probability > 1) throw UsageError("a loss must be from 0 to 1");
  LinkProfile profile = world_.network().everywhere();
  profile.loss_ppm = static_cast<std::uint32_t>(std::lround(probability * kAllPpm));
  world_.network().set_everywhere(profile);
  note("loss " + std::to_string(probability));
}

void SimulatedCluster::evict(const std::string& name) {
  const Index subject = index_of(name);
  note("evict " + name);
  bool is_taken = false;
  for (Index i = 0; i < machines_.size(); ++i) {
    if (i != subject && takes_commands(i) && !revoke(world_, subject, i)) is_taken = true;
  }
  if (!is_taken) throw Error("no other running node has accepted the revocation of " + name);
  cast_.revoke(subject);
}

// The oldest honest one that holds a key and has not left or been evicted.
std::string SimulatedCluster::find_keymaster() {
  for (Index i = 0; i < machines_.size(); ++i) {
    if (!takes_commands(i) || machines_[i].liar || cast_[i].revoked) continue;
    const std::string& name = world_.spec(i).name;
    const KeysInfo keys = node(name).keys();
    if (keys.keymaster && keys.epoch > 0 && world_.state_of(i, i) == MemberState::alive) return name;
  }
  throw Error("no honest keymaster is running; start one before rotating");
}

void SimulatedCluster::rotate_key() {
  const std::string name = find_keymaster();
  while (const auto millis = node(name).keys().rotation_allowed_in.count()) run_for(std::chrono::milliseconds(millis));
  note("rotate the key at " + name);
  const std::uint64_t before = node(name).keys().epoch;
  const auto result = std::make_shared<Expected<std::uint64_t>>();
  node(name).begin_rotate_key(std::chrono::hours(1), [result](const Expected<std::uint64_t>& end) { *result = end; });
  run_until(
      "the rotation at " + name, [&] { return !*result || node(name).keys().epoch > before; }, std::chrono::minutes(1));
  if (!*result) throw Error(result->error());
}

void SimulatedCluster::lie(const std::string& name, const std::string& behaviour,
                           const simulation::LiarOptions& options) {
  const Index index = index_of(name);
  check_lie(behaviour, options, world_.credential(index).credential);
  AdversaryContext context{world_, cast_, shared_.make_rng(), {index}, indices_of(options.targets), {}};
  if (std::ranges::count(context.targets, index) > 0) throw UsageError(name + " cannot be its own target");
  // The behaviours seal and sign with the cluster's keys.
  if (node(name).keys().epoch == 0) throw UsageError(name + " has not joined yet; call Node::wait_joined first");
  for (Index i = 0; i < machines_.size(); ++i) {
    if (i == index || machines_[i].liar) context.colluders.push_back(i);
  }
  AdversaryPart part;
  part.behaviour = behaviour;
  part.rate = options.rate;
  part.delay = options.delay;
  stop_lying(name);
  note(name + " lies as " + behaviour);
  machines_[index].liar = make_adversary(part, std::move(context));
  machines_[index].liar->start();
}

// The object stays, because the world may still hold datagrams that it has delayed.
void SimulatedCluster::stop_lying(const std::string& name) {
  std::unique_ptr<Adversary>& liar = machines_[index_of(name)].liar;
  if (!liar) return;
  liar->stop();
  note(name + " stops lying after " + std::to_string(liar->acts()) + " acts");
  machines_[index_of(name)].former_acts += liar->acts();
  former_liars_.push_back(std::move(liar));
}

std::uint64_t SimulatedCluster::acts_of(const std::string& name) const {
  const Machine& machine = machines_[index_of(name)];
  return machine.former_acts + (machine.liar ? machine.liar->acts() : 0);
}

void SimulatedCluster::run_until(const std::function<bool()>& condition, Duration limit) {
  run_until("unnamed", condition, limit);
}

void SimulatedCluster::run_until(const std::string& what, const std::function<bool()>& condition, Duration limit) {
  if (shared_.scheduler.run_until(condition, limit)) return;
  throw Error(ErrorCode::timed_out, "the condition of run_until did not hold within " + Journal::time_text(limit) +
                                        " (" + one_line(what) + ")");
}

std::uint64_t SimulatedCluster::random(std::uint64_t bound) {
  if (bound == 0) throw UsageError("the bound of Cluster::random must be at least 1");
  return rng_.below(bound);
}

}  // namespace quorumor::sim
