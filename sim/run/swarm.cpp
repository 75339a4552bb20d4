#include "sim/run/swarm.h"

#include "sim/adversary/adversary.h"
#include "sim/run/draws.h"
#include "sim/run/swarm_draws.h"

#include <algorithm>
#include <map>

namespace quorumor::sim {
namespace {

using What = Action::What;

Action draw_action(Draws& draw, const Scenario& s) {
  constexpr What kFaults[] = {What::crash, What::crash,     What::restart, What::pause, What::pause, What::pause,
                              What::cut,   What::flip_flop, What::degrade, What::event, What::event, What::churn,
                              What::leave, What::join,      What::skew,    What::mend};
  const std::size_t few = std::max<std::size_t>(1, s.cluster.nodes / 4);
  Action a;
  a.what = kFaults[draw.below(std::size(kFaults))];
  a.at = draw.between(Duration{}, s.duration * 3 / 4);
  a.who = random_members(draw.between(1, few));
  switch (a.what) {
    case What::pause: a.lasts = draw.between(100ms, 20s); break;
    case What::crash:
      if (draw.chance(50)) a.lasts = draw.between(1s, 40s);
      break;
    case What::restart: a.wipe = draw.chance(30); break;
    case What::churn:
      a.every = draw.between(5s, 20s);
      a.lasts = draw.between(1s, 20s);
      break;
    case What::flip_flop:
      a.open = draw.between(500ms, 20s);
      a.shut = draw.between(500ms, 20s);
      [[fallthrough]];
    case What::cut:
      a.one_way = draw.chance(40);
      a.lasts = draw.between(500ms, 40s);
      if (draw.chance(40)) a.peers = random_members(draw.between(1, few));
      break;
    case What::degrade:
      a.profile.loss_ppm = static_cast<std::uint32_t>(draw.between(10'000, 900'000));
      a.one_way = draw.chance(40);
      a.lasts = draw.between(1s, 30s);
      break;
    case What::event:
      a.size = draw.below(200);
      a.agrees = a.size % 2 == 1;
      if (draw.chance(50)) a.every = draw.between(500ms, 5s);
      break;
    case What::join: a.count = draw.between(1, 2); break;
    case What::skew:
      a.offset = draw.between(100ms, 30s);
      a.behind = draw.chance(50);
      break;
    default: break;
  }
  return a;
}

// Epochs that follow each other, by themselves or as an operator asks, and are retired; also too soon, and in vain.
void draw_epochs(Draws& draw, Scenario& s) {
  s.cluster.parameters.min_interval_s = static_cast<std::uint32_t>(draw.between(1, 10));
  if (draw.chance(50)) {
    s.cluster.config.rotate_interval = draw.between(10s, 40s);
    return;
  }
  Action rotate;
  rotate.what = What::rotate;
  rotate.at = draw.between(Duration{}, s.duration / 3);
  rotate.every = draw.between(5s, 40s);
  s.actions.push_back(rotate);
  if (draw.chance(30)) return;
  Action retire = rotate;
  retire.what = What::retire;
  retire.at = rotate.at + draw.between(Duration{}, draw.chance(50) ? 500ms : 20s);
  s.actions.push_back(retire);
}

// Anybody but the only keymaster.
Action draw_revocation(Draws& draw, const Scenario& s) {
  Action a;
  a.what = What::revoke;
  a.at = draw.between(Duration{}, s.duration * 3 / 4);
  a.who = one_member(1 + draw.below(s.cluster.nodes - 1));
  return a;
}

// As many liars as the quorum of this n is meant for, at most; each with a behaviour or two.
void draw_liars(Draws& draw, Scenario& s) {
  const std::size_t n = s.cluster.nodes;
  const std::size_t tolerated = n < 4 ? 0 : std::min(std::max<std::size_t>(n / 10, 1), (n - 1) / 3);
  const std::size_t liars = draw.chance(25) ? 0 : draw.between(1, tolerated);
  std::vector<const Behaviour*> insiders, outsiders;
  for (const Behaviour& b : behaviours()) {
    if (!b.in_bounds || b.drawn_apart) continue;
    (b.insider ? insiders : outsiders).push_back(&b);
  }
  std::size_t next = draw.below(n);
  for (std::size_t i = 0; i < liars; ++i, next = (next + 1) % n) {
    for (std::size_t acts = draw.between(1, 2); acts > 0; --acts) {
      AdversaryPart part;
      part.behaviour = insiders[draw.below(insiders.size())]->name;
      part.who = one_member(next);
      if (draw.chance(60) || find_behaviour(part.behaviour)->needs_target)
        part.target = one_member((next + 1 + draw.below(n - 1)) % n);
      part.from = draw.between(Duration{}, s.duration / 2);
      part.rate = static_cast<std::uint32_t>(draw.between(1, 40));
      part.share_ppm = static_cast<std::uint32_t>(draw.between(100'000, 1'000'000));
      part.delay = draw.between(10ms, 3s);
      s.adversaries.push_back(std::move(part));
    }
  }
  if (draw.chance(40) && !outsiders.empty()) {
    AdversaryPart part;
    part.behaviour = outsiders[draw.below(outsiders.size())]->name;
    part.target = one_member(draw.below(n));
    part.from = draw.between(Duration{}, s.duration / 2);
    part.rate = static_cast<std::uint32_t>(draw.between(1, 50));
    part.share_ppm = static_cast<std::uint32_t>(draw.between(10'000, 300'000));
    part.delay = draw.between(10ms, 2s);
    s.adversaries.push_back(std::move(part));
  }
}

// Newer credentials: installed by their operators, or passed on by others first, or all the while their owners are cut
// off. A generator of its own, so that no other draw depends on it.
void draw_renewals(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm renewals");
  if (!draw.chance(40)) return;
  const std::size_t n = s.cluster.nodes, few = std::max<std::size_t>(1, n / 4);
  for (std::size_t times = draw.between(1, 3); times > 0; --times) {
    Action renew;
    renew.what = What::renew;
    renew.at = draw.between(Duration{}, s.duration * 3 / 4);
    const std::size_t first = draw.below(n);
    renew.who = draw.chance(50) ? one_member(first) : random_members(draw.between(1, n));
    if (draw.chance(60)) {
      renew.peers = random_members(draw.between(1, few));
      if (draw.chance(50)) renew.lasts = draw.between(500ms, 40s);
    }
    if (draw.chance(40)) {
      Action cut;
      cut.what = What::cut;
      cut.at = renew.at - std::min<Duration>(renew.at, draw.between(Duration{}, 20s));
      cut.who = one_member(draw.chance(50) ? first : draw.below(n));
      cut.lasts = renew.at - cut.at + draw.between(1s, 20s);
      s.actions.push_back(cut);
    }
    s.actions.push_back(renew);
  }
}

// Machines that crash for good and are replaced by new ones, with identities of their own, again and again; sometimes
// so that the dead lapse by time as well.
void draw_replacements(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm replacements");
  if (!draw.chance(20)) return;
  Action crash;
  crash.what = What::crash;
  crash.who = random_members(1);
  crash.every = draw.between(3s, 12s);
  crash.at = draw.between(1s, 10s);
  Action join;
  join.what = What::join;
  join.count = 1;
  join.every = crash.every;
  join.at = crash.at + draw.between(500ms, *crash.every);
  s.actions.push_back(crash);
  s.actions.push_back(join);
  s.cluster.joins_by = 3;
  if (draw.chance(50)) s.cluster.config.rank_after = draw.between(10s, 60s);
}

// Most of a larger cluster crashes at once and for good: fewer are left than could agree on a death, and for many a
// member nobody is left who may accuse it.
void draw_mass_crash(std::uint64_t seed, std::size_t nodes_most, Scenario& s) {
  Draws draw(seed, "swarm mass crash");
  if (!draw.chance(6) || nodes_most < 20) return;
  s.cluster.nodes = std::max<std::size_t>(s.cluster.nodes, 20);
  Action crash;
  crash.what = What::crash;
  crash.who = random_members(s.cluster.nodes * 4 / 5);
  crash.at = draw.between(1s, s.duration / 2);
  if (draw.chance(50)) {  // few observers each: of some members none is left
    s.cluster.nodes = nodes_most;
    s.cluster.parameters.beta_ppm = 40'000;
    s.adversaries.clear();  // they may be more than the quorum is now computed for
    crash.who = random_members(nodes_most - 3);
  }
  s.actions.push_back(crash);
}

// From a generator of its own, so that other draws stay what they were. An attacker on the path of one member, or of
// all, who passes on a part of what goes there under a stranger's address: a loss within what the network's may be.
void draw_reflection(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm reflection");
  if (!draw.chance(15)) return;
  AdversaryPart part;
  part.behaviour = "path-reflector";
  if (draw.chance(60)) part.target = one_member(draw.below(s.cluster.nodes));
  part.from = draw.between(Duration{}, s.duration / 2);
  part.share_ppm = static_cast<std::uint32_t>(draw.between(5'000, 100'000));
  s.adversaries.push_back(std::move(part));
}

// Members forget one another while a partition lasts, and while others still tell of those that are gone.
void draw_forgetting(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm forgetting");
  if (!draw.chance(20)) return;
  Config& config = s.cluster.config;
  config.rank_after = draw.between(10s, 20s);
  config.reap_after = config.rank_after + draw.between(Duration{}, 20s);
  config.reap_left_after = draw.between(10s, 30s);
}

// Events that outlast the run, while their origins and readers crash and return, and newcomers join.
void draw_backlog(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm backlog");
  for (Action& a : s.actions) {
    if (a.what == What::event && draw.chance(70)) a.lasts = draw.between(5min, 1h);
  }
  if (!draw.chance(25)) return;
  const std::size_t origin = draw.below(s.cluster.nodes);
  Action event;
  event.what = What::event;
  event.who = one_member(origin);
  event.every = draw.between(130ms, 1s);
  event.until = draw.between(5s, s.duration);
  event.lasts = draw.between(5min, 1h);
  s.actions.push_back(event);
  for (std::size_t times = draw.between(1, 3); times > 0; --times) {
    Action crash;
    crash.what = What::crash;
    crash.who = draw.chance(40) ? one_member(origin) : random_members(1);
    crash.at = draw.between(1s, s.duration / 2);
    crash.lasts = draw.between(100ms, s.duration / 2);
    s.actions.push_back(crash);
  }
  if (!draw.chance(50)) return;
  Action join;
  join.what = What::join;
  join.count = 1;
  join.at = draw.between(s.duration / 2, s.duration * 3 / 4);
  s.actions.push_back(join);
}

// One more behaviour of a member that lies already, or an outsider that forges refusals.
void draw_crash_liars(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm crash liars");
  if (!draw.chance(20)) return;
  const auto liar = std::ranges::find_if(s.adversaries, [](const AdversaryPart& a) { return !a.who.text.empty(); });
  AdversaryPart part;
  part.behaviour = liar != s.adversaries.end() && draw.chance(50) ? "lying-watcher" : "icmp-forger";
  if (part.behaviour == "lying-watcher") {
    part.who = liar->who;
    if (part.who.kind != Picks::Kind::listed) return;  // another draw would add liars
  }
  part.from = draw.between(Duration{}, s.duration / 2);
  part.rate = static_cast<std::uint32_t>(draw.between(1, 10));
  s.adversaries.push_back(std::move(part));
}

// A thief of the authority's key can sign any role.
void draw_rules(std::uint64_t seed, Scenario& s) {
  s.has_rules = Draws(seed, "swarm rules").chance(35) && !s.has_thief();
}

void draw_root_changes(std::uint64_t seed, Scenario& s) {
  Draws draw(seed, "swarm new root");
  for (Action& action : s.actions) {
    if (action.what == Action::What::succeed || action.what == Action::What::leak)
      action.changes_root = draw.chance(35);
  }
}

// The last draws, with or without operations.
void draw_common_parts(std::uint64_t seed, Scenario& s) {
  draw_stolen_keymaster(seed, s);
  draw_rules(seed, s);
  draw_calls(seed, s);
  draw_links(seed, s);
  draw_starvation(seed, s);
  draw_relays(seed, s);
}

}  // namespace

Picks one_member(std::size_t member) {
  Picks out;
  out.kind = Picks::Kind::listed;
  out.ranges = {{member, member}};
  out.text = "n" + std::to_string(member);
  return out;
}

Picks random_members(std::size_t count) {
  Picks out;
  out.kind = Picks::Kind::number;
  out.count = count;
  out.text = std::to_string(count) + " random";
  return out;
}

LinkProfile draw_network(Draws& draw) {
  LinkProfile p;
  Latency latency;
  latency.shape = static_cast<Latency::Shape>(draw.below(3));
  latency.least = draw.between(100us, 5ms);
  latency.most = latency.least + draw.between(1ms, draw.chance(20) ? 80ms : 15ms);
  p.latency = latency;
  if (draw.chance(50)) p.loss_ppm = static_cast<std::uint32_t>(draw.between(1'000, 200'000));
  if (draw.chance(30)) p.duplication_ppm = static_cast<std::uint32_t>(draw.between(1'000, 100'000));
  if (draw.chance(30)) {
    p.reorder_ppm = static_cast<std::uint32_t>(draw.between(1'000, 100'000));
    p.reorder_delay = draw.between(1ms, 50ms);
  }
  return p;
}

Scenario swarm_scenario(std::uint64_t seed, const SwarmOptions& options) {
  Draws draw(seed, "swarm");
  Scenario s;
  s.name = "swarm-" + std::to_string(seed);
  s.seed = seed;
  s.cluster.endings.reset();
  draw_clock_drift(seed, s);
  const bool is_on_small_host = (options.operations || !options.views) && has_small_host(seed);
  if (options.operations && !is_on_small_host) {
    draw_operations(seed, options.nodes_most, s);
    draw_outages(seed, s);
    draw_root_changes(seed, s);
    draw_workload(seed, s);
    draw_bursts(seed, s);
    draw_advertise(seed, s);
    draw_common_parts(seed, s);
    return s;
  }
  ClusterPart& c = s.cluster;
  c.nodes = draw.chance(70) ? draw.between(4, std::min<std::size_t>(12, options.nodes_most))
                            : draw.between(4, options.nodes_most);
  c.config = by_command(draw.chance(30) ? Config::local() : Config::lan());
  c.start = draw.chance(50) ? Start::formed : draw.chance(60) ? Start::together : Start::staggered;
  c.stagger = draw.between(1ms, 500ms);
  c.joins_by = draw.between(1, 3);
  c.zones = draw.between(1, std::min<std::size_t>(4, c.nodes));
  c.parameters.suite = draw.chance(30) ? Suite::aes256_gcm : Suite::chacha20_poly1305;
  if (draw.chance(25)) c.links_active = draw.between(1, std::max<std::uint64_t>(2, c.nodes / 2));
  Draws versions(seed, "swarm versions");
  versions.chance(70);  // skips a draw, so that known seeds keep their scenarios
  c.reserved_kinds = versions.chance(70);
  s.network = draw_network(draw);
  s.warm_up = draw.between(1s, 5s);
  s.duration = draw.between(30s, std::max<Duration>(31s, options.duration_most));
  if (is_on_small_host) {
    draw_small_host(seed, options.nodes_most, s);
    return s;
  }
  if (!options.views && draw_short_stalls(seed, s)) return s;
  for (std::size_t actions = draw.between(2, 10); actions > 0; --actions) s.actions.push_back(draw_action(draw, s));
  if (draw.chance(35)) draw_epochs(draw, s);
  if (draw.chance(20)) {
    s.actions.push_back(draw_revocation(draw, s));
    c.joins_by = 3;  // who is revoked is nobody's seed any more
  }
  draw_liars(draw, s);
  draw_keymasters(seed, s);
  draw_chooser(seed, s);
  draw_clock_jumps(seed, s);
  draw_renewals(seed, s);
  draw_replacements(seed, s);
  draw_mass_crash(seed, options.nodes_most, s);
  draw_disk_faults(seed, s);
  draw_reflection(seed, s);
  draw_crash_liars(seed, s);
  draw_forgetting(seed, s);
  draw_backlog(seed, s);
  draw_networks(seed, s);
  draw_application_data(seed, s);
  draw_bursts(seed, s);
  draw_zones(seed, s);
  if (options.views) draw_views(seed, s);
  draw_common_parts(seed, s);
  draw_absences(seed, s);
  draw_missed_rotations(seed, s);
  return s;
}

std::string describe(const Scenario& s) {
  std::string out = "n=" + std::to_string(s.cluster.nodes);
  if (s.cluster.views) out += ", views";
  if (s.cluster.voters > 0) out += ", " + std::to_string(s.cluster.voters) + " named voters";
  if (s.cluster.hybrid_tls) out += ", hybrid TLS";
  if (s.cluster.signed_zones) out += ", " + std::to_string(s.cluster.zones) + " signed zones";
  if (s.cluster.config.reap_after < 1min) out += ", forgets";
  if (s.network.loss_ppm.value_or(0) != 0) out += ", " + std::to_string(*s.network.loss_ppm / 10'000) + "% loss";
  if (s.cluster.links_active != 0) out += ", keys of " + std::to_string(s.cluster.links_active) + " peers";
  if (s.cluster.config.rotate_interval > 0s) out += ", rotates";
  if (s.cluster.minimum_ppm != kAllPpm) out += ", lowered minimums";
  if (s.has_rules) out += ", rules";
  if (s.slow_program) out += ", a slow program";
  if (s.has_calls) out += ", calls";
  if (s.uplink_queue) out += ", queues";
  if (s.workload) out += s.workload->has_bursts ? ", bursts of data" : ", data";
  if (s.workload && s.workload->has_far_pool) out += ", gateways";
  for (const NatPart& nat : s.nats) out += ", " + nat.who.text + " behind " + to_string(nat.kind) + " routers";
  if (s.cluster.relays > 0) out += ", " + std::to_string(s.cluster.relays) + " designated relays";
  if (s.advertise != Advertise::own) out += s.advertise == Advertise::wrong ? ", wrong advertise" : ", advertise";
  for (const PortsPart& part : s.ports) {
    const char* const what = part.ports.is_udp_blocked  ? ", no UDP at "
                             : part.ports.is_tcp_closed ? ", no TCP to "
                                                        : ", small MTU at ";
    out += what + part.who.text;
  }
  std::map<std::string, unsigned> actions;
  for (const Action& a : s.actions) ++actions[to_string(a.what)];
  for (const auto& [what, count] : actions) out += ", " + what + (count > 1 ? " x" + std::to_string(count) : "");
  for (const AdversaryPart& a : s.adversaries) {
    out += ", " + a.behaviour + (a.who.text.empty() ? "" : " by " + a.who.text);
  }
  return out;
}

}  // namespace quorumor::sim
