// What no single key of a scenario shows to be wrong.
#include "sim/scenario/scenario_file.h"
#include "sim/scenario/values.h"

#include <algorithm>

namespace quorumor::sim {
namespace {

using What = Action::What;
using Problems = std::vector<std::string>;

std::string line_of(const char* table, unsigned line) {
  return "[[" + std::string(table) + "]]" + (line == 0 ? "" : " of line " + std::to_string(line));
}

constexpr std::size_t kMachinesMax = 1'000'000;

bool adds_members(What what) { return what == What::join || what == What::grow || what == What::invite; }

// At most: an operation may give each machine a successor.
std::size_t members_of(const Scenario& s) {
  std::size_t out = s.cluster.nodes;
  for (const Action& a : s.actions) {
    if (adds_members(a.what) || a.what == What::leak) out += a.count;
    if (a.what == What::replace || a.what == What::reinstall || a.what == What::lose) {
      out = std::min(2 * out, kMachinesMax);
    }
  }
  return out;
}

bool is_relative(const Picks& picks) {
  return picks.kind == Picks::Kind::observers || picks.kind == Picks::Kind::relays;
}

void check_picks(const Scenario& s, const Picks& picks, const std::string& where, Problems& out) {
  const std::size_t members = members_of(s), zones = s.cluster.zones;
  if (picks.kind == Picks::Kind::zone && picks.zone >= zones) {
    out.push_back(where + ": there is no zone " + std::to_string(picks.zone) +
                  "; [cluster] zones = " + std::to_string(zones));
  } else if (picks.kind == Picks::Kind::zone && picks.count > (members + zones - 1 - picks.zone) / zones) {
    out.push_back(where + ": \"" + picks.text + "\" is more than that zone has");
  }
  std::size_t greatest = is_relative(picks) ? picks.subject : 0;
  for (const auto& [first, last] : picks.ranges) greatest = std::max(greatest, last);
  if (greatest >= members) {
    out.push_back(where + ": there is no n" + std::to_string(greatest) + "; members are n0 to n" +
                  std::to_string(members - 1));
  }
  if (picks.kind == Picks::Kind::number && picks.count > members) {
    out.push_back(where + ": \"" + picks.text + "\" is more than the " + std::to_string(members) + " members");
  }
}

bool takes_links(What what) { return what == What::cut || what == What::flip_flop || what == What::degrade; }
bool takes_members(What what) {
  return !adds_members(what) && what != What::mend && what != What::rotate && what != What::retire &&
         what != What::close_invitations && what != What::renew_all && what != What::enable &&
         what != What::name_root && what != What::propose && what != What::succeed && what != What::force_order;
}

void check_operation(const Scenario& s, const Action& a, const std::string& where, Problems& out) {
  if (!a.overlaps && a.what != What::replace) out.push_back(where + ": `overlap` belongs to replace");
  if (a.returns && a.what != What::replace && a.what != What::reinstall) {
    out.push_back(where + ": `returns` belongs to replace and reinstall");
  }
  if (a.cuts_power && a.what != What::stop && a.what != What::reinstall && !begins_term(a.what)) {
    out.push_back(where + ": `power_cut` belongs to stop, reinstall, succeed and leak");
  }
  if (a.changes_root && a.what != What::succeed && a.what != What::leak) {
    out.push_back(where + ": `new_root` belongs to succeed and leak");
  }
  if (a.feature.has_value() != (a.what == What::enable)) {
    out.push_back(where + (a.feature ? ": `feature` belongs to enable" : ": `feature` is missing"));
  }
  if (a.feature == Action::Feature::views && !s.cluster.views) out.push_back(where + ": set views = true in [cluster]");
  if (a.feature == Action::Feature::post_quantum && !s.cluster.hybrid_tls) {
    out.push_back(where + ": set hybrid_tls = true in [cluster]");
  }
  if ((a.what == What::name_root || a.what == What::propose || begins_term(a.what)) && s.cluster.shared_secret) {
    out.push_back(where + ": a root needs an authority; remove shared_secret from [cluster]");
  }
  if (!is_operation(a.what)) return;
  if (a.every) out.push_back(where + ": an operation does not repeat, so remove `every`");
  if (!takes_members(a.what) && a.who.kind != Picks::Kind::none) out.push_back(where + ": it takes no `who`");
  if ((a.what == What::invite || a.what == What::reinstall) && s.cluster.shared_secret) {
    out.push_back(where + ": invitations need an authority; remove shared_secret from [cluster]");
  }
}

void check_voters(const Scenario& s, Problems& out) {
  const ClusterPart& c = s.cluster;
  if (c.voters == 0) return;
  if (c.voters > c.nodes) out.push_back("[cluster] more voters than nodes");
  if (!c.views) out.push_back("[cluster] voters need views = true");
}

void check_traffic(const Scenario& s, Problems& out) {
  if (s.workload && s.workload->kinds.empty()) out.push_back("[workload] `kinds` is missing");
  if (!s.workload && !s.has_rules) return;
  if (s.cluster.shared_secret) {
    out.push_back("[workload] and access_rules need an authority; remove shared_secret from [cluster]");
  }
  if (s.cluster.protocol == Protocol::heartbeat) {
    out.push_back("protocol \"heartbeat\" supports neither [workload] nor access_rules");
  }
}

// Each says what the action lacks or has too much.
void check_action(const Scenario& s, const Action& a, Problems& out) {
  const std::string where = line_of("action", a.line) + " (" + to_string(a.what) + ")";
  if (takes_members(a.what) && a.who.kind == Picks::Kind::none && a.who.text.empty()) {
    out.push_back(where + ": `who` is missing");
  }
  check_picks(s, a.who, where, out);
  check_picks(s, a.peers, where, out);
  check_operation(s, a, where, out);
  const bool takes_peers = a.what == What::restore || a.what == What::join || a.what == What::renew ||
                           a.what == What::reach || a.what == What::message;
  if (!takes_links(a.what) && ((a.peers.kind != Picks::Kind::none && !takes_peers) || a.one_way)) {
    out.push_back(where +
                  ": `peers` and `one_way` belong to cut, flip-flop and degrade; `peers` also to join, renew, reach, "
                  "message and restore");
  }
  if (a.rejects && a.what != What::cut) out.push_back(where + ": `rejects` belongs to cut");
  if ((a.what == What::starve) != a.cpu.has_value())
    out.push_back(where + (a.cpu ? ": `cpu` belongs to starve" : ": `cpu` is missing"));
  const bool halts = a.what == What::pause || a.what == What::block;
  if ((halts || a.what == What::churn) && !a.lasts) out.push_back(where + ": `for` is missing");
  if (a.what == What::churn && !a.every) out.push_back(where + ": `every` is missing");
  if (halts && a.lasts && a.every && *a.every <= *a.lasts) {
    out.push_back(where + ": `every` is not longer than `for`, so the member would never " +
                  (a.what == What::pause ? "run" : "be free"));
  }
  if (adds_members(a.what) && a.count == 0) out.push_back(where + ": `count` is missing");
  if (a.what == What::disk && a.disk == Disk::Fault::none) out.push_back(where + ": `fault` is missing");
  if (a.what != What::disk && a.disk != Disk::Fault::none) out.push_back(where + ": `fault` belongs to disk");
  if (a.what != What::fall && !(a.fall == Fall{})) out.push_back(where + ": `during` and `where` belong to fall");
  if (a.fall.during == Fall::During::call && a.fall.where != Fall::Where::before) {
    out.push_back(where + ": `where` needs `during`: \"write\", \"urgent-write\" or \"vote\"");
  }
  if (a.fall.during == Fall::During::vote && !s.cluster.views) out.push_back(where + ": set views = true in [cluster]");
  if (a.what != What::roam && a.nat) out.push_back(where + ": `nat` belongs to roam");
  if ((a.what == What::close) == (a.ports == Ports{})) {
    out.push_back(where + (a.what == What::close ? ": give block_udp = true or close_tcp = true"
                                                 : ": `block_udp` and `close_tcp` belong to close, or to [[ports]]"));
  }
  if (a.lasts && (a.what == What::roam || a.what == What::renumber || a.what == What::reach || a.what == What::state)) {
    out.push_back(where + ": it does not end, so remove `for`");
  }
  if (a.agrees && a.what != What::event) out.push_back(where + ": `quorum` belongs to event");
  if (a.deletes && a.what != What::state) out.push_back(where + ": `delete` belongs to state");
  if (a.what == What::order_views && !s.cluster.views) out.push_back(where + ": set views = true in [cluster]");
  if (a.what == What::skew && !a.offset) out.push_back(where + ": `offset` is missing");
  if (a.what == What::degrade && a.profile == LinkProfile{}) {
    out.push_back(where + ": does not say what happens to the links; give loss, latency_most, ...");
  }
  if (a.what != What::degrade && !(a.profile == LinkProfile{})) {
    out.push_back(where + ": loss, latency and so on belong to degrade, or to [network]");
  }
  if (a.at >= s.duration) {
    out.push_back(where + ": `at` " + duration_text(a.at) + " is not before the end, at " + duration_text(s.duration));
  }
  if (s.cluster.protocol == Protocol::heartbeat && a.what != What::crash) {
    out.push_back(where + ": protocol \"heartbeat\" supports only crash");
  }
}

void check_profile(const LinkProfile& p, const std::string& where, Problems& out) {
  if (p.latency && p.latency->least > p.latency->most) {
    out.push_back(where + ": latency_least " + duration_text(p.latency->least) + " is above latency_most " +
                  duration_text(p.latency->most));
  }
  if (p.reorder_ppm.value_or(0) != 0 && !p.reorder_delay) out.push_back(where + ": reorder needs reorder_delay");
}

// Members are placed before they run, so they have neither observers nor relays yet.
void check_placed(const Scenario& s, const Picks& who, const std::string& where, Problems& out) {
  if (who.text.empty() && who.kind == Picks::Kind::none) out.push_back(where + ": `who` is missing");
  if (is_relative(who)) out.push_back(where + ": \"" + who.text + "\" is not known at the start; name the members");
  if (who.kind == Picks::Kind::zone) out.push_back(where + ": it takes no zone; name the members");
  check_picks(s, who, where, out);
  if (s.cluster.protocol == Protocol::heartbeat) out.push_back(where + ": protocol \"heartbeat\" does not support it");
}

bool names_first(const Picks& who) {
  const auto is_first = [](const auto& range) { return range.first == 0; };
  return who.kind == Picks::Kind::all || std::any_of(who.ranges.begin(), who.ranges.end(), is_first);
}

void check_networks(const Scenario& s, Problems& out) {
  const std::string seed = ": the others join by n0, so it must accept TCP; leave n0 out of `who`";
  std::uint64_t ppm = 0;
  for (const NatPart& nat : s.nats) {
    const std::string where = line_of("nat", nat.line);
    check_placed(s, nat.who, where, out);
    const bool is_one_network = nat.who.kind == Picks::Kind::all && nat.members_per_router >= members_of(s);
    if (names_first(nat.who) && nat.kind != NatChoice::one_to_one && !is_one_network) out.push_back(where + seed);
    if (nat.who.kind == Picks::Kind::share) ppm += nat.who.ppm;
  }
  if (ppm > kAllPpm) out.push_back("the shares of all [[nat]] add up to more than 100%");
  if (s.uplink_queue && !s.uplink_kbit) out.emplace_back("network.uplink_queue: also give network.uplink_kbit");
  for (const PortsPart& part : s.ports) {
    const std::string where = line_of("ports", part.line);
    check_placed(s, part.who, where, out);
    if (part.ports == Ports{})
      out.push_back(where + ": give block_udp = true, close_tcp = true, datagram_max or segment_max");
    if (names_first(part.who) && part.ports.is_tcp_closed) out.push_back(where + seed);
  }
}

// Shares of liars cannot exceed one whole.
void check_adversaries(const Scenario& s, Problems& out) {
  std::uint64_t ppm = 0;
  for (const AdversaryPart& a : s.adversaries) {
    const std::string where = line_of("adversary", a.line) + (a.behaviour.empty() ? "" : " (" + a.behaviour + ")");
    if (a.behaviour.empty()) out.push_back(where + ": `behaviour` is missing");
    check_picks(s, a.who, where, out);
    check_picks(s, a.target, where, out);
    if (a.who.kind == Picks::Kind::share) ppm += a.who.ppm;
    if (a.from >= s.duration) out.push_back(where + ": `from` is not before the end");
    if (a.until && *a.until <= a.from) out.push_back(where + ": `until` is not after `from`");
  }
  if (ppm > 1'000'000) out.push_back("the shares of all [[adversary]] add up to more than 100%");
  if (!s.adversaries.empty() && s.cluster.protocol == Protocol::heartbeat) {
    out.push_back("protocol \"heartbeat\" supports no adversaries");
  }
}

}  // namespace

Problems find_problems(const Scenario& s) {
  Problems out;
  for (const ConfigError& e : ValidatedConfig::find_problems(s.cluster.config)) {
    out.push_back("[config] " + e.key + ": " + e.message);
  }
  const bool whole = s.cluster.lifeguard == Lifeguard{};
  if (!whole && s.cluster.protocol != Protocol::swim_lifeguard) {
    out.push_back("[cluster] lifeguard_... needs protocol = \"swim+lifeguard\"");
  }
  if (s.cluster.parameters.path_attacker && s.cluster.parameters.beta_ppm > kBetaMaxOnPath) {
    out.push_back("[cluster] path_attacker needs a beta of at most 20%");
  }
  if (s.cluster.t_cleanup < s.cluster.t_fail) out.push_back("[cluster] t_cleanup is below t_fail");
  if (s.cluster.zones > s.cluster.nodes) out.push_back("[cluster] more zones than nodes");
  if (s.cluster.protocol == Protocol::heartbeat && !s.latency_matrix_file.empty()) {
    out.push_back("protocol \"heartbeat\" supports no latency_matrix");
  }
  if (s.matrix_jitter_ppm != 0 && s.latency_matrix_file.empty())
    out.push_back("[network] matrix_jitter needs latency_matrix");
  check_profile(s.network, "[network]", out);
  for (const ZoneLink& z : s.zone_links) {
    if (std::max(z.from, z.to) >= s.cluster.zones) {
      out.push_back("[[zone_link]]: there is no zone " + std::to_string(std::max(z.from, z.to)) +
                    "; [cluster] zones = " + std::to_string(s.cluster.zones));
    }
    check_profile(z.profile, "[[zone_link]]", out);
  }
  for (const Action& a : s.actions) {
    check_action(s, a, out);
    check_profile(a.profile, line_of("action", a.line), out);
  }
  if (s.cluster.relays > s.cluster.nodes) out.push_back("[cluster] more relays than nodes");
  check_voters(s, out);
  check_traffic(s, out);
  check_networks(s, out);
  check_adversaries(s, out);
  return out;
}

}  // namespace quorumor::sim
