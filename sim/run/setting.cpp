// The cluster of a run: its machines, how they start, and who of them lies.
#include "membership/table/member_log.h"
#include "node/core/impl.h"
#include "services/keys/keymaster/commands.h"
#include "services/keys/keymaster/keymaster.h"
#include "services/keys/keymaster/operations.h"
#include "sim/cast/guards.h"
#include "sim/run/run_parts.h"
#include "sim/world/authority.h"
#include "sim/world/formed.h"
#include "sim/world/unauthenticated.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

constexpr Duration kStartAgain = 2s;

}  // namespace

Run::Index Run::add_member(bool is_first) {
  NodeSpec spec;
  const Index n = world_.size();
  spec.name = "n" + std::to_string(n);
  if (n < scenario_.cluster.keymasters) spec.roles = {std::string(kKeymasterRole)};
  if (n < scenario_.cluster.relays) spec.roles.emplace_back(kRelayRole);
  if (n < scenario_.cluster.voters) spec.roles.emplace_back(kVoterRole);
  spec.config = scenario_.cluster.config;
  spec.zone = static_cast<std::uint32_t>(n % scenario_.cluster.zones);
  for (Index seed = 0; seed < std::min(scenario_.cluster.joins_by, scenario_.cluster.nodes); ++seed) {
    if (seed != n) spec.seeds.push_back(seed);
  }
  if (is_first) spec.seeds.clear();
  spec.router = placement_.router_for(world_, n);
  world_.add(std::move(spec));
  if (!scenario_.ports.empty()) set_ports(n);
  return n;
}

void Run::edit_options(Index i, CoreOptions& options) {
  applications_.edit_options(i, options);
  if (scenario_.slow_program && i == Scenario::kSlowMember && !slow_program_) {
    slow_program_ = std::make_unique<SlowProgram>(world_, i, /*window=*/2);
    slow_program_->set_pause(phase_ == Phase::healed ? Duration{1ms} : scenario_.slow_program);
  }
  if (slow_program_) slow_program_->edit_options(i, options);
  if (!scenario_.cluster.has_minimum(i)) options.minimum = Minimum::stating(kWeakestProtection);
  if (has_rules(stage_, i)) options.allow_rules = rules_of_guards();
  if (scenario_.advertise == Advertise::own || !world_.router_of(i)) return;
  const Endpoint unused = Endpoint::v4(198, 51, 100, static_cast<std::uint8_t>(1 + i % 250), world_.endpoint(i).port);
  options.advertise = {scenario_.advertise == Advertise::wrong ? unused : world_.public_endpoint(i)};
}

// Addresses that an operator would give: of members that run, and that this one can dial.
void Run::give_seeds(Index i) {
  Picks seeds;
  seeds.kind = Picks::Kind::number;
  seeds.count = scenario_.cluster.joins_by;
  if (!world_.is_routed()) return world_.set_seeds(i, pick(seeds, world_, cast_, Eligible::running, rng_));
  seeds.kind = Picks::Kind::all;
  std::vector<Index> open = pick(seeds, world_, cast_, Eligible::running, rng_);
  std::erase_if(open, [&](Index seed) { return seed == i || !world_.accepts_dial(i, seed); });
  rng_.shuffle(std::span<Index>(open));
  open.resize(std::min(open.size(), seeds.count));
  world_.set_seeds(i, std::move(open));
}

// Whoever waits for seeds of which none runs any more, but for revoked ones, would wait for ever: its operator names it
// others.
void Run::help_joiners() {
  if (world_.is_routed()) return;  // `reconnect` does it
  const auto has_joined = [&](Index i) { return CoreAccess::impl(world_.peek(i)).state.joined; };
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_.is_reader(i) || has_joined(i)) continue;
    const auto& seeds = world_.spec(i).seeds;
    const auto may_help = [&](Index seed) { return world_.is_running(seed) && !cast_[seed].revoked; };
    if (std::any_of(seeds.begin(), seeds.end(), may_help)) continue;
    std::vector<Endpoint> others;
    for (Index other = 0; other < cast_.size() && others.size() < scenario_.cluster.joins_by; ++other) {
      if (other != i && cast_.is_reader(other) && has_joined(other)) others.push_back(world_.endpoint(other));
    }
    if (!others.empty()) world_.join(i, others);
  }
}

// An order that only one node was given, which is gone before anybody heard of it: its operator gives it again.
void Run::repeat_orders() {
  std::vector<Index> readers;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (cast_.is_reader(i) && CoreAccess::impl(world_.peek(i)).state.joined) readers.push_back(i);
  }
  for (Index i = 0; i < cast_.size() && !readers.empty(); ++i) {
    if (!cast_[i].revoked) continue;
    const NodeId id = world_.id(i);
    const bool is_known = std::any_of(readers.begin(), readers.end(), [&](Index r) {
      return CoreAccess::impl(world_.peek(r)).state.verdicts.revoked_through(id) != Serial{};
    });
    if (!is_known) revoke(world_, i, readers.front(), {}, newest_serial_of(i));
  }
}

void Run::start_member(Index i, bool bootstrap) {
  if (cast_[i].is_discarded) return;
  if (has_operations_ && phase_ != Phase::warm_up) {
    world_.set_seeds(i, operator_.seeds_for(i));
  } else if (cast_[i].boots > 0 && world_.spec(i).seeds.empty()) {
    // The first of a cluster has nobody to join by, but if its disk is gone when it starts again it needs somebody.
    give_seeds(i);
  }
  // The daemon refuses to start when its generation cannot be written; its service manager tries again.
  if (world_.disk(i).fault() == Disk::Fault::fail) {
    note("refuses to start", i);
    return later(kStartAgain, [this, i] {
      if (!world_.is_running(i)) start_member(i);
    });
  }
  cast_.note_term(i, world_.term_of(i));
  cast_.note_started(i, world_.now());  // first: what it does as it starts is of this boot
  if (world_.is_on_shared_host(i)) cast_.note_blocked(i, true, world_.now());
  world_.start(i, bootstrap);
  ablate(i);
  note("start", i);
}

void Run::leave_member(Index i) {
  applications_.before_leave(i);
  note("leave", i);
  world_.leave(i);
}

void Run::stop_member(Index i, Fault why) {
  // The daemon writes its whole snapshot when it ends in order.
  if (why == Fault::leave) {
    const Output write =
        Persist{Persist::What::members, false, encode_members(world_.cluster(), world_.peek(i).snapshot())};
    world_.act(i, [&](NodeCore&) { return std::span(&write, 1); });
  }
  const auto draw_ending = [&] { return static_cast<Ending>(rng_.below(why == Fault::leave ? 2 : 3)); };
  world_.crash(i, scenario_.cluster.endings ? *scenario_.cluster.endings : draw_ending());
  cast_.note_stopped(i, world_.now(), why);
  if (why == Fault::crash) operator_.on_fault(world_.now());
  note(why == Fault::leave ? "left" : "crash", i);
}

void Run::set_pause(Index i, bool paused) {
  world_.set_pause(i, paused);
  cast_.note_paused(i, paused, world_.now());
  note(paused ? "pause" : "resume", i);
}

void Run::set_block(Index i, bool blocked) {
  world_.set_block(i, blocked);
  cast_.note_blocked(i, blocked || world_.is_on_shared_host(i), world_.now());
  note(blocked ? "block" : "unblock", i);
}

// What an arm leaves out of SWIM + Lifeguard; the daemon leaves out nothing. And of how many peers it holds keys.
void Run::ablate(Index i) {
  const bool plain = scenario_.cluster.protocol == Protocol::swim;
  const Lifeguard& with = scenario_.cluster.lifeguard;
  NodeParts& s = CoreAccess::impl(world_.core(i)).state;
  if (plain || !with.probe) s.health.fix();
  s.without.shrinking_windows = plain || !with.suspicion;
  s.without.buddy_system = plain || !with.buddy;
  if (scenario_.cluster.protocol != Protocol::quorumor) {
    s.quotas.lift();
    s.without.proofs = s.without.relay_tests = s.without.path_challenges = true;
    s.without.relay_shares = s.without.offer_limits = s.without.witnesses = true;
  }
  const bool is_quorumor = scenario_.cluster.protocol == Protocol::quorumor;
  const Defenses& defenses = scenario_.cluster.defenses;
  s.without.lazy_repair = !is_quorumor || !defenses.lazy_repair;
  s.without.chunk_timeouts = !is_quorumor || !defenses.chunk_timeouts;
  if (!is_quorumor || !defenses.chunk_proofs) believe_any_chunk(s.services);
  s.without.state_tie_break = !is_quorumor || !defenses.state_tie_break;
  s.without.zone_preference = !defenses.zone_preference;
  s.without.zone_repair = !is_quorumor || !defenses.zone_repair;
  s.without.coordinate_bounds = !is_quorumor || !defenses.coordinate_bounds;
  if (!is_quorumor || !defenses.forwarded_proofs) believe_any_forwarded_record(s.services.get<Federation>().pools());
  s.without.proposer_rotation = !is_quorumor || !defenses.proposer_rotation;
  s.without.removal_evidence = !is_quorumor || !defenses.removal_evidence;
  s.without.own_refusals = !is_quorumor || !defenses.own_refusals;
  s.without.refusal_quotes = !is_quorumor || !defenses.refusal_quotes;
  s.without.crash_probes = !is_quorumor || !defenses.crash_probes;
  if (scenario_.cluster.links_active != 0) s.links.set_active_max(scenario_.cluster.links_active);
}

void Run::form() {
  const ClusterPart& c = scenario_.cluster;
  ClusterParameters parameters = c.parameters;
  parameters.defense = c.protocol == Protocol::quorumor;
  if (!parameters.defense) {
    parameters.beta_ppm = 0;
    parameters.path_attacker = false;
  }
  const bool is_formed = c.start == Start::formed && scenario_.nats.empty() && scenario_.ports.empty() && c.relays == 0;
  const bool has_views = c.views && !scenario_.enables(Action::Feature::views);
  // A formed cluster gets them by an order.
  if (has_views && !is_formed) parameters.features |= c.voters > 0 ? kViews | kVoters : kViews;
  world_.set_parameters(parameters);
  // SWIM has none, except where a scenario compares the defenses of early failure.
  world_.set_early_failure(c.protocol == Protocol::quorumor || c.endings == Ending::process);
  world_.set_reserved_kinds(c.reserved_kinds);
  world_.set_all_hybrid_tls(c.hybrid_tls);
  world_.set_shared_secret(c.shared_secret);
  world_.set_signed_zones(c.signed_zones);
  world_.set_keep_snapshots(c.nodes <= 200);
  world_.network().set_everywhere(scenario_.network);
  world_.network().set_matrix(scenario_.latency_matrix, scenario_.matrix_jitter_ppm);
  if (scenario_.uplink_kbit) world_.set_uplink(*scenario_.uplink_kbit * 1000, scenario_.uplink_queue);
  for (const ZoneLink& z : scenario_.zone_links) {
    world_.network().set_between(z.from, z.to, z.profile);
    world_.network().set_between(z.to, z.from, z.profile);
  }
  for (std::size_t i = 0; i < c.nodes; ++i) cast_.add();
  if (is_formed) {
    for (Index i = 0; i < c.nodes; ++i) cast_.note_started(i, world_.now());
    start_formed(world_, c.nodes, c.config, static_cast<std::uint32_t>(c.zones), c.keymasters, c.voters);
    for (Index i = 0; i < c.nodes; ++i) {
      world_.network().set_zone(i, static_cast<std::uint32_t>(i % c.zones));
      ablate(i);
      note("start", i);
    }
    if (has_views) begin_views();
    return;
  }
  for (Index i = 0; i < c.nodes; ++i) add_member(i == 0);
  start_member(0, true);
  for (Index i = 1; i < c.nodes; ++i) {
    if (c.start == Start::staggered) run_for(c.stagger);
    start_member(i);
  }
  // Until everybody is in, but no longer than that could take: the warm-up comes after it.
  for (int tenths = 0; tenths < 6000 && !world_.all_alive() && !is_stopped(); ++tenths) audience_.run_for(100ms);
}

void Run::add_twins(AdversaryContext& context) {
  for (const Index liar : context.liars) {
    cast_.add_twin();
    context.twins.push_back(world_.add_clone_of(liar));
  }
  context.note_cut = [this](Index i) {
    cast_.note_at_fault(i);
    disturb(i);
    note("cut", i);
  };
}

void Run::dismiss(std::size_t hired) {
  if (!std::exchange(hired_[hired].started, false)) return;
  hired_[hired].adversary->stop();
  cast_.end_attack(hired, world_.now());
}

// Liars are cast at the beginning of the measured time and lie at once or later: until then they are spies.
void Run::hire() {
  for (const AdversaryPart& part : scenario_.adversaries) {
    ByteArray<32> seed{};
    rng_.fill(seed);
    AdversaryContext context{world_, cast_, Drbg(seed, part.behaviour), {}, {}, {}};
    context.liars = pick(part.who, world_, cast_, Eligible::running, rng_);
    context.targets = pick(part.target, world_, cast_, Eligible::any, rng_);
    for (const Index i : context.liars) cast_.corrupt(i);
    if (find_behaviour(part.behaviour)->insider && context.liars.empty()) continue;  // a share of nobody
    if (find_behaviour(part.behaviour)->needs_twins) add_twins(context);
    hired_.push_back({&part, nullptr, false});
    contexts_.push_back(std::move(context));
  }
  std::vector<Index> all;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_.is_honest(i)) all.push_back(i);
  }
  for (std::size_t h = 0; h < hired_.size(); ++h) {
    Hired& hired = hired_[h];
    contexts_[h].colluders = all;
    const std::vector<Index> targets = contexts_[h].targets;
    hired.adversary = make_adversary(*hired.part, std::move(contexts_[h]));
    later(hired.part->from, [this, h, targets] {
      const Behaviour& behaviour = *find_behaviour(hired_[h].part->behaviour);
      if (!behaviour.in_bounds || behaviour.cuts_links) cast_.begin_attack(h, targets);
      hired_[h].started = true;
      hired_[h].adversary->start();
      mark("begins: " + hired_[h].part->behaviour);
    });
    if (hired.part->until) {
      later(*hired.part->until, [this, h] {
        dismiss(h);
        mark("ends: " + hired_[h].part->behaviour);
      });
    }
  }
  contexts_.clear();
}

// An epoch that another keymaster has begun before may only arrive while this one waits: that interval counts as well.
// Nobody waits for hours of virtual time; that it would not be longer is checked every second.
bool Run::wait_for_the_interval(const NodeCore& keymaster) {
  const auto newest = [&]() -> const SignedAnnouncement& { return keymaster.ring().newest_with_key()->announcement; };
  for (Digest before{}; before != newest().digest();) {
    before = newest().digest();
    const std::chrono::seconds interval{newest().announcement.parameters.min_interval_s};
    const Duration wait = keymaster.read(ReadKeys{}).rotation_allowed_in;
    if (wait > std::min<Duration>(interval, std::chrono::minutes(2))) return false;
    // The keymaster's clock may run slow.
    const Duration margin = wait * scenario_.cluster.clock_drift_ppm.value_or(0) / (kAllPpm / 2);
    audience_.run_for(wait + margin + std::chrono::milliseconds(1));
  }
  return true;
}

// A node that has missed rotations needs witnesses, and only an operator can replace those that have crashed. The step
// is taken only if `check` names it, and the witnesses are too few even if the node takes all absent members for dead.
void Run::adopt_unwitnessed_chains() {
  const auto newest_of = [this](Index i) {
    return cast_.is_reader(i) ? world_.peek(i).ring().newest_with_key() : nullptr;
  };
  const auto is_listed = [](const Member* m) {
    return m->state != MemberState::left && m->state != MemberState::evicted;
  };
  for (Index i = 0; i < cast_.size(); ++i) {
    if (newest_of(i) == nullptr) continue;
    const KeysView keys = world_.peek(i).read(ReadKeys{});
    std::size_t witnesses = 0;
    auto chain = keys.foreign.end();
    for (Index other = 0; other < cast_.size(); ++other) {
      const Keyring::Entry* const newest = newest_of(other);
      if (newest == nullptr || newest->epoch() <= newest_of(i)->epoch()) continue;
      ++witnesses;
      if (newest->is_evicted) continue;
      chain = std::ranges::find(keys.foreign, world_.peek(other).read(ReadKeys{}).chain, &ForeignChainView::name);
    }
    const auto listed = static_cast<std::size_t>(std::ranges::count_if(look_into(world_, i).table.all(), is_listed));
    if (chain == keys.foreign.end() || witnesses >= std::min(listed / 2, Grafts::kAgreeing)) continue;
    note("adopt", i);
    world_.act(i, [&](NodeCore& node) -> std::span<const Output> {
      const auto done = node.call(world_.now_of(i), AdoptKeys{.chain = {}, .name = chain->name});
      return done ? done.value() : std::span<const Output>();
    });
  }
}

// The end of a run that had to do with epochs: an honest keymaster announces one, within one minimum interval. Whether
// that succeeds, and reaches everybody, is the checker's to say (sim/check/announce.cpp).
void Run::prove_rotation() {
  const auto is_about_epochs = [](const Action& a) {
    return a.what == Action::What::rotate || a.what == Action::What::retire || a.what == Action::What::skew;
  };
  const auto& actions = scenario_.actions;
  const bool rotates = scenario_.cluster.keymasters > 1 || scenario_.cluster.config.rotate_interval > Duration::zero();
  if (!rotates && std::none_of(actions.begin(), actions.end(), is_about_epochs)) return;
  for (Index i = 0; i < cast_.size(); ++i) {
    if (!cast_.is_reader(i)) continue;
    const NodeCore& core = world_.peek(i);
    if (core.services().get<Keymaster>().check() || core.read(ReadKeys{}).rotates_in) continue;  // it does so by itself
    if (!wait_for_the_interval(core)) return;
    note("announce", i);
    world_.act(i, [&](NodeCore& node) -> std::span<const Output> {
      const auto done = node.call(world_.now_of(i), RotateKeys{});
      return done ? done.value() : std::span<const Output>();
    });
    note("announced", i);
    const Config& config = scenario_.cluster.config;
    audience_.run_for(10 * config.probe_interval + 20 * config.gossip_interval + 2 * config.sync_patience);
    return;
  }
}

}  // namespace quorumor::sim
