// Whole nodes, driven by a script. An input is a cluster, a list of steps, and a tape (core_script.h).
//
// The simulator does the faults (sim/run): crashes, also in the middle of a call, restarts, full disks, pauses, cuts,
// lost datagrams, rotations, revocations, leaves, new members ... Other steps are commands (core_commands.h). The tape
// decides, byte by byte, what becomes of each datagram that is sent: it arrives, is lost, late or doubled, comes
// changed, cut, or from elsewhere. When the tape has ended, all arrive. All of the simulator's safety checkers watch; a
// broken promise is a finding.
#include "core_commands.h"
#include "message_mutator.h"
#include "sim/adversary/adversary.h"
#include "sim/memo/memo.h"
#include "sim/run/runner.h"
#include "sim/world/formed.h"
#include "target.h"
#include "violations.h"

#include <algorithm>
#include <cmath>

using namespace quorumor;
using fuzz::CoreScript;
using sim::Action;
using What = sim::Action::What;

namespace {

constexpr int kPeriodsMost = 60;    // of a run
constexpr int kPeriodsAfter = 2;    // the last step
constexpr unsigned kPeriod = 3200;  // in the square of a step's `when`

sim::Picks only(std::size_t node) {
  sim::Picks out;
  out.kind = sim::Picks::Kind::listed;
  out.ranges = {{node, node}};
  return out;
}

// In the order of fuzz::Do.
constexpr What kFaults[] = {What::crash, What::restart, What::pause,  What::block,  What::cut,    What::degrade,
                            What::mend,  What::event,   What::rotate, What::retire, What::revoke, What::fall,
                            What::disk,  What::leave,   What::skew,   What::renew,  What::join};
static_assert(std::size(kFaults) == fuzz::kFaultKinds);

// Fine steps at first; at most 20 periods, in which a member dies.
Duration duration_of(std::uint8_t value, const sim::ClusterPart& cluster) {
  return cluster.config.probe_interval * value * value / kPeriod;
}

sim::ClusterPart cluster_of(const CoreScript& script) {
  using enum CoreScript::Setting;
  sim::ClusterPart out;
  Config& config = out.config;
  out.nodes = script.nodes;
  out.joins_by = 2;
  config = script.has(wan) ? Config::wan() : script.has(lan) ? Config::lan() : Config::local();
  out.parameters.min_interval_s = out.parameters.interval_floor_s = 1;
  if (script.has(unformed)) out.start = sim::Start::together;
  if (script.has(two_keymasters)) out.keymasters = 2;
  if (script.has(forgetful)) {
    config.rank_after = config.reap_left_after = std::max<Duration>(10s, 10 * config.probe_interval);
    config.reap_after = 2 * config.rank_after;
  }
  if (script.has(rotating)) config.rotate_interval = 10 * config.probe_interval;
  if (script.has(aes)) out.parameters.suite = Suite::aes256_gcm;
  if (script.has(few_links)) out.links_active = 1;
  if (script.has(full_table)) config.members_max = out.nodes;
  if (script.has(zones)) out.zones = 3;
  if (script.has(view)) config.view_max = 32;
  out.shared_secret = script.has(shared_secret);
  config.stream_probe = !script.has(no_stream_probe);
  return out;
}

Action fault_of(const CoreScript::Step& step, Duration at, const sim::ClusterPart& cluster) {
  const std::size_t who = step.who % 16U % cluster.nodes, other = step.who / 16U % cluster.nodes;
  const std::uint8_t how = step.how;
  Action out;
  out.what = kFaults[static_cast<std::size_t>(step.what)];
  out.at = at;
  out.who = only(who);
  if (other != who) out.peers = only(other);                                              // else: everybody
  if (how != 0 || out.what != What::crash) out.lasts = 20ms + duration_of(how, cluster);  // else: for good
  out.one_way = out.agrees = out.behind = how % 2 != 0;
  out.count = 1;
  out.wipe = how % 4 == 3;
  out.profile.loss_ppm = std::uint32_t{how} * 3'900;
  out.offset = 250ms * (1 << step.who / 16);  // up to two hours
  out.fall = {static_cast<sim::Fall::During>(how % 3), static_cast<sim::Fall::Where>(how / 3 % 3), 0};
  out.disk = how % 2 == 0 ? sim::Disk::Fault::fail : sim::Disk::Fault::lose;
  return out;
}

// 0: none. A liar is the second member, which may be a keymaster. Liars and outsiders aim at the first. The cluster
// has views if the adversary attacks them.
void add_adversary(sim::Scenario& scenario, std::uint8_t which) {
  if (which == 0) return;
  const auto all = sim::behaviours();
  const sim::Behaviour& behaviour = all[(which - 1u) % all.size()];
  scenario.cluster.views = behaviour.needs_views;
  sim::AdversaryPart part;
  part.behaviour = behaviour.name;
  part.rate = static_cast<std::uint32_t>(std::max<std::int64_t>(1, 2s / scenario.cluster.config.probe_interval));
  if (behaviour.insider) part.who = only(1);
  if (behaviour.needs_target) part.target = only(0);
  scenario.adversaries.push_back(std::move(part));
}

struct Plan {
  sim::Scenario scenario;
  std::vector<std::pair<Duration, CoreScript::Step>> commands;
};

Plan plan_of(const CoreScript& script) {
  Plan out;
  sim::Scenario& scenario = out.scenario;
  scenario.cluster = cluster_of(script);
  scenario.check.liveness = false;
  scenario.warm_up = 0s;
  add_adversary(scenario, script.adversary);
  Duration at{};
  for (const CoreScript::Step& step : script.steps) {
    at += duration_of(step.when, scenario.cluster);
    if (static_cast<unsigned>(step.what) < fuzz::kFaultKinds) {
      scenario.actions.push_back(fault_of(step, at, scenario.cluster));
    } else {
      out.commands.emplace_back(at, step);
    }
  }
  const Duration period = scenario.cluster.config.probe_interval;
  scenario.duration = std::min<Duration>(at + kPeriodsAfter * period, kPeriodsMost * period);
  return out;
}

// What an attacker on every path does, as the tape says.
class Path {
 public:
  Path(sim::World& world, Reader tape) : world_(world), tape_(tape) {}

  sim::PathEffect judge(sim::World::Index from, sim::World::Index to, Bytes datagram) {
    const std::uint8_t what = tape_.u8();
    if (what < 0x80 || to == sim::World::kNobody) return {};
    if (what < 0xa0) return {true, {}};
    if (what < 0xc0) return {false, (what - 0xa0 + 1) * 4ms};
    if (what < 0xd0) {
      world_.inject(to, world_.endpoint(from), datagram);
      return {};
    }
    ByteVector other = to_vector(datagram);
    Endpoint source = world_.endpoint(from);
    if (what < 0xf0) {
      other[tape_.u16() % other.size()] ^= static_cast<std::byte>(1u << what % 8u);
    } else if (what < 0xf8) {
      other.resize(tape_.u16() % other.size());
    } else {
      source = Endpoint::v4(203, 0, 113, what, 5555);
    }
    world_.inject(to, source, other);
    return {true, {}};
  }

 private:
  sim::World& world_;
  Reader tape_;
};

// A stranger dials the first member, and says what is on the tape.
void speak_as_stranger(sim::World& world, Bytes tape) {
  const auto stream = std::make_shared<StreamId>(0);
  const auto words = std::make_shared<ByteVector>(to_vector(tape));
  *stream = world.open_stream(0, Endpoint::v4(203, 0, 113, 1, 9000), [&world, stream, words](const StreamEvent& e) {
    if (e.kind == StreamEvent::Kind::connected) world.feed_stream(*stream, *words);
  });
}

// Processes that have ended are left out.
void count_delivered(const sim::World& world) {
  for (sim::World::Index i = 0; i < world.size(); ++i) {
    if (world.is_running(i)) fuzz::delivered += world.peek(i).stats().counters.datagrams_in;
  }
}

// Longer scripts and larger clusters reach more, so a corpus comes to hold only those that take a tenth of a second.
// This gives each size about the same share of the time: half of all scripts keep three nodes and two steps within two
// periods, a quarter four nodes and four steps within four periods, and so on.
std::size_t shorten(MutableBytes input, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  CoreScript script = CoreScript::read(input);
  auto& steps = script.steps;
  std::size_t most = 2, length = 0;
  std::uint8_t nodes = 3;
  for (; most < kPeriodsMost && draw.below(2) == 0; most *= 2) ++nodes;
  script.nodes = std::min(script.nodes, nodes);
  while (steps.size() > most) steps.erase(steps.begin() + static_cast<std::ptrdiff_t>(draw.below(steps.size())));
  for (const CoreScript::Step& step : steps) length += step.when * std::size_t{step.when};
  if (length > most * kPeriod) {
    const double factor = std::sqrt(static_cast<double>(most * kPeriod) / static_cast<double>(length));
    for (CoreScript::Step& step : steps) step.when = static_cast<std::uint8_t>(step.when * factor);
  }
  const std::size_t size = fuzz::put_mutated(script.write(), input);
  return size != 0 ? size : input.size();  // an input can be shorter than a script's head
}

// Adds, removes and moves whole steps, which changes of bytes do not: the count stands before them.
std::size_t mutate_script(MutableBytes buffer, std::size_t size, Bytes other, std::uint64_t seed) {
  fuzz::Draw draw(seed);
  CoreScript script = CoreScript::read(buffer.first(size));
  auto& steps = script.steps;
  const auto others = CoreScript::read(other).steps;
  const auto place = steps.begin() + static_cast<std::ptrdiff_t>(draw.below(steps.size() + 1));
  const auto byte = [&](std::size_t limit) { return static_cast<std::uint8_t>(draw.below(limit)); };
  const std::size_t what = draw.below(8);
  if (!others.empty()) {
    steps.insert(place, others.begin() + byte(others.size()), others.end());
  } else if (what == 0) {
    script.settings = static_cast<std::uint16_t>(script.settings ^ 1U << draw.below(CoreScript::kSettings));
  } else if (what < 4 || place == steps.end()) {
    steps.insert(place, {static_cast<fuzz::Do>(byte(fuzz::kStepKinds)), byte(256), byte(64), byte(256)});
  } else if (what == 4) {
    std::swap(*place, steps[draw.below(steps.size())]);
  } else if (what == 5) {
    place->when /= 2;
  } else {
    steps.erase(place);
  }
  steps.resize(std::min(steps.size(), CoreScript::kStepsMost));
  return fuzz::put_mutated(script.write(), buffer);
}

}  // namespace

FUZZ_TARGET(core, mutate_script, shorten) {
  sim::set_fast_crypto(true);
  const CoreScript script = CoreScript::read(input);
  const Plan plan = plan_of(script);
  QUORUMOR_ASSERT(sim::find_run_problems(plan.scenario).empty());
  std::optional<Path> path;
  fuzz::ForcedLeaves forced;
  sim::RunOptions options;
  options.figures = false;
  options.chain_links = sim::kChainLinksShort;
  options.visit = [&](sim::World& world) {
    sim::unshare_records(world);
    for (sim::World::Index i = 0; i < world.size(); ++i) fuzz::Command::answer_queries(world, i);
    for (std::size_t n = 0; n < plan.commands.size(); ++n) {
      world.call_at(world.now() + plan.commands[n].first,
                    [&, n] { fuzz::Command(world, plan.commands[n].second, n).give(forced); });
    }
    world.call_at(world.now() + plan.scenario.duration, [&] { count_delivered(world); });
    if (script.tape.empty()) return;
    path.emplace(world, Reader(script.tape));
    world.set_path([&](auto from, auto to, Bytes datagram) { return path->judge(from, to, datagram); });
    speak_as_stranger(world, script.tape);
  };
  sim::RunResult result = sim::run_scenario(plan.scenario, 1, options);
  // That promise is for members that can be reached, and a tape can drop any datagram.
  if (!script.tape.empty()) std::erase_if(result.violations, [](auto& v) { return v.promise == "no-false-removal"; });
  std::erase_if(result.violations, [&](auto& v) { return forced.explains(v); });
  fuzz::note_outcome(result.trace_hash);
  fuzz::assert_none(result.violations);
}
