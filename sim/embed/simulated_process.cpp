#include "sim/embed/simulated_process.h"

#include "node/embed/errors.h"
#include "node/embed/runtime_options.h"
#include "node/io/runtime/boot.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr std::size_t kSimulatedSeedsMax = 5;

Drbg seeder_of(std::uint64_t seed) {
  ByteArray<32> bytes{};
  store_le<std::uint64_t>(bytes.data(), seed);
  return {bytes, "programs"};
}

// Real addresses mean nothing here, and checking them would look at the host's interfaces.
NodeOptions without_addresses(NodeOptions options) {
  options.bind = {"127.0.0.1"};
  options.advertise.reset();
  options.join.clear();
  return options;
}

void require_role(const Credential& founder, std::string_view role) {
  if (founder.has_role(role)) return;
  throw UsageError(founder.name + " starts the first node, so add " + std::string(role) +
                   " to its MemberOptions::roles");
}

}  // namespace

Simulation::Simulation(std::uint64_t seed, Duration time_limit, Journal& record)
    : world(seed), scheduler(world, time_limit), journal(record), seeder(seeder_of(seed)), began(world.now()) {
  world.set_recording(false);
  world.set_early_failure(true);
  // The world's own hash covers the content of datagrams, but only the size of a stream's data.
  world.set_stream_sent_tap([this](World::Index, World::Index, Bytes data) { journal.mix(data); });
}

Drbg Simulation::make_rng() { return seeder_of(seeder.next_u64()); }

SimulatedProcess::SimulatedProcess(Simulation& shared, World::Index machine, Files& files)
    : shared_(shared),
      machine_(machine),
      files_(files),
      rng_(shared.make_rng()),
      context_{shared.world.spec(machine).name, std::bind_front(&SimulatedProcess::start_node, this)},
      program_thread_(shared.scheduler.add_thread(context_)),
      node_thread_(shared.scheduler.add_thread(context_)) {}

// The event loop goes last, because the destructors of everything else may post to it.
// NOLINTNEXTLINE(bugprone-exception-escape): a failure during the teardown may end the test program
SimulatedProcess::~SimulatedProcess() {
  crash_node(Ending::process);
  node_thread_->end();
  program_thread_->end();
  program_.reset();
  program_thread_->event_loop().reset();
}

void SimulatedProcess::start(const std::function<std::any(Process&)>& make) {
  program_thread_->run_now([&] { program_ = make(*this); });
  shared_.scheduler.wake();
}

void SimulatedProcess::crash_node(Ending ending) {
  if (const auto host = host_.lock()) host->crash(ending);
}

void SimulatedProcess::set_paused(bool paused) {
  context_.is_paused = paused;
  if (node() != nullptr) shared_.world.set_pause(machine_, paused);
  shared_.scheduler.wake();
}

// The test may call a method of the program directly, and that method may wait.
bool SimulatedProcess::is_busy() const {
  const auto host = host_.lock();
  return program_thread_->is_busy() || node_thread_->is_busy() || (host && host->is_waiting());
}

Node* SimulatedProcess::node() const { return shared_.world.is_running(machine_) ? node_ : nullptr; }

simulation::SteadyTime SimulatedProcess::now() const {
  return simulation::SteadyTime(shared_.world.now().time_since_epoch());
}

simulation::SystemTime SimulatedProcess::wall_time() const {
  return simulation::SystemTime(shared_.world.wall_of(machine_).time_since_epoch());
}

std::unique_ptr<Node> SimulatedProcess::start_node(const NodeOptions& options, Callbacks callbacks) {
  if (node() != nullptr) throw UsageError(name() + " already has an open node; use Cluster::start for each node");
  configure_machine(options);
  const auto host = std::make_shared<SimulatedHost>(shared_.scheduler, node_thread_, machine_);
  if (shared_.journal.is_on()) host->add_log(options.log_level, [this](const LogEntry& entry) { log(entry.message); });
  host->set_callbacks(options, std::move(callbacks));
  host->start(!std::exchange(shared_.is_founded, true));
  std::unique_ptr<Node> started = make_node(host);
  host_ = host;
  node_ = started.get();
  return started;
}

// Checks the options as a real node does, and sets them for the world's next start.
void SimulatedProcess::configure_machine(const NodeOptions& options) {
  const RuntimeOptions chosen = to_runtime_options(without_addresses(options));
  if (const auto config = ValidatedConfig::validate(chosen.config); !config) {
    throw UsageError(config.error().key + ": " + config.error().message);
  }
  require(check_event_rules(chosen.events));
  require(check_tags(chosen.tags));
  World& world = shared_.world;
  if (shared_.is_founded) {
    world.set_seeds(machine_, choose_seeds());
  } else {
    require_role(world.credential(machine_).credential, kKeymasterRole);
    if (options.voters) require_role(world.credential(machine_).credential, kVoterRole);
    world.set_parameters(chosen.parameters);
  }
  world.set_config(machine_, chosen.config);
  world.set_edit_options([chosen](World::Index, CoreOptions& core) {
    core.event_rules = chosen.events;
    core.allow_rules = chosen.allow;
    core.service_options = chosen.service_options;
    core.minimum = chosen.minimum;
    core.metadata = encode_tags(chosen.tags).value_or(ByteVector{});
  });
}

// The oldest other members, running ones first.
std::vector<World::Index> SimulatedProcess::choose_seeds() const {
  std::vector<World::Index> seeds;
  for (const bool running : {true, false}) {
    for (World::Index other = 0; other < shared_.world.size() && seeds.size() < kSimulatedSeedsMax; ++other) {
      if (other != machine_ && shared_.world.is_running(other) == running) seeds.push_back(other);
    }
  }
  return seeds;
}

}  // namespace quorumor::sim
