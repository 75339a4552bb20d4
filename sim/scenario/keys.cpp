#include "sim/scenario/keys.h"

#include "sim/scenario/words.h"
#include "sim/world/process_clock.h"

#include <algorithm>
#include <array>

namespace quorumor::sim {
namespace {

using V = const TomlValue&;

constexpr Duration kNoTime{};
constexpr Duration kLong = 24h;
constexpr Duration kSkewMost = 20 * 365 * 24h;  // the run's clocks stand at 2023: none gets before 1970
constexpr std::uint64_t kAnyNumber = 1'000'000'000;

template <class Enum, std::size_t N>
Complaint word(V v, const std::array<std::string_view, N>& words, Enum& out) {
  std::size_t place = 0;
  Complaint wrong = read_word(v, words, place);
  if (wrong.empty()) out = static_cast<Enum>(place);
  return wrong;
}

template <class T>
Complaint number(V v, std::uint64_t least, std::uint64_t most, T& out) {
  std::uint64_t read = 0;
  Complaint wrong = read_number(v, least, most, read);
  if (wrong.empty()) out = static_cast<T>(read);
  return wrong;
}

Complaint optional_duration(V v, Duration least, Duration most, std::optional<Duration>& out) {
  Duration read{};
  Complaint wrong = read_duration(v, least, most, read);
  if (wrong.empty()) out = read;
  return wrong;
}

Complaint rate(V v, std::optional<std::uint32_t>& out) {
  std::uint32_t ppm = 0;
  Complaint wrong = read_rate(v, kAllPpm, ppm);
  if (wrong.empty()) out = ppm;
  return wrong;
}

Complaint roams_to(V v, Action& action) {
  NatChoice choice{};
  Complaint wrong = word(v, kNatPlaces, choice);
  if (wrong.empty()) action.nat = choice > NatChoice::firewall ? NatChoice::none : choice;
  return wrong;
}

Workload& workload_in(Scenario& s) { return s.workload ? *s.workload : s.workload.emplace(); }

Complaint workload_kinds(V v, std::vector<Workload::Kind>& out) {
  if (!v.is_list() || v.list().empty()) return R"(must be a list of words, such as ["event", "message"])";
  out.clear();
  TomlValue item;
  item.kind = TomlValue::Kind::text;
  for (const std::string& text : v.list()) {
    item.text = text;
    if (Complaint wrong = word(item, kWorkloadKinds, out.emplace_back()); !wrong.empty()) return wrong;
  }
  return {};
}

// --- what a network profile takes, wherever it stands ---

Complaint latency_end(V v, LinkProfile& p, Duration Latency::*end) {
  Latency latency = p.latency.value_or(Latency{});
  Complaint wrong = read_duration(v, kNoTime, 60s, latency.*end);
  if (wrong.empty()) p.latency = latency;
  return wrong;
}
Complaint latency_shape(V v, LinkProfile& p) {
  Latency latency = p.latency.value_or(Latency{});
  Complaint wrong = word(v, kShapes, latency.shape);
  if (wrong.empty()) p.latency = latency;
  return wrong;
}
Complaint datagram_max(V v, LinkProfile& p) {
  std::size_t most = 0;
  Complaint wrong = number(v, 64, 65'507, most);
  if (wrong.empty()) p.datagram_max = most;
  return wrong;
}

LinkProfile& network(Scenario& s, unsigned) { return s.network; }
LinkProfile& zone_link(Scenario& s, unsigned i) { return s.zone_links[i - 1].profile; }
LinkProfile& degraded(Scenario& s, unsigned i) { return s.actions[i - 1].profile; }
Action& action(Scenario& s, unsigned i) { return s.actions[i - 1]; }
AdversaryPart& liar(Scenario& s, unsigned i) { return s.adversaries[i - 1]; }

// The keys of a profile in one table; `Of` finds it.
template <LinkProfile& (*Of)(Scenario&, unsigned)>
constexpr std::array<ScenarioKey, 8> profile_keys(std::string_view table) {
  return {{
      {table, "latency_least", "a duration", "The shortest latency from one machine to another.",
       [](Scenario& s, unsigned i, V v) { return latency_end(v, Of(s, i), &Latency::least); }},
      {table, "latency_most", "a duration", "The longest latency.",
       [](Scenario& s, unsigned i, V v) { return latency_end(v, Of(s, i), &Latency::most); }},
      {table, "latency_shape", "a word",
       "The distribution of latencies between the two: \"uniform\", \"exponential\" (a tail) or \"lognormal\" (a bell "
       "with a tail).",
       [](Scenario& s, unsigned i, V v) { return latency_shape(v, Of(s, i)); }},
      {table, "loss", "a share", "Share of datagrams that are lost. Streams are late instead, by a retransmission.",
       [](Scenario& s, unsigned i, V v) { return rate(v, Of(s, i).loss_ppm); }},
      {table, "duplication", "a share", "Share of datagrams that arrive twice, each with its own latency.",
       [](Scenario& s, unsigned i, V v) { return rate(v, Of(s, i).duplication_ppm); }},
      {table, "reorder", "a share",
       "Share of datagrams that are held back by reorder_delay, so that later ones overtake them.",
       [](Scenario& s, unsigned i, V v) { return rate(v, Of(s, i).reorder_ppm); }},
      {table, "reorder_delay", "a duration", "How long reordered datagrams are held back.",
       [](Scenario& s, unsigned i, V v) { return optional_duration(v, 1us, 60s, Of(s, i).reorder_delay); }},
      {table, "datagram_max", "a number",
       "Longest datagram in bytes. Longer ones are lost, as on a path with a smaller MTU.",
       [](Scenario& s, unsigned i, V v) { return datagram_max(v, Of(s, i)); }},
  }};
}

constexpr ScenarioKey kTop[] = {
    {"", "name", "text", "The scenario's name in results.",
     [](Scenario& s, unsigned, V v) { return read_text(v, 64, s.name); }},
    {"", "description", "text", "What the scenario shows, in a sentence or two.",
     [](Scenario& s, unsigned, V v) { return read_text(v, 1000, s.description); }},
    {"", "seed", "a number", "Every random draw of a run comes from it; run i of `runs` has seed + i.",
     [](Scenario& s, unsigned, V v) { return number(v, 0, kAnyNumber * kAnyNumber, s.seed); }},
    {"", "runs", "a number", "Number of runs, each with a seed of its own.",
     [](Scenario& s, unsigned, V v) { return number(v, 1, 100'000, s.runs); }},
    {"", "warm_up", "a duration",
     "Time before measurements and actions begin, so that members are no longer in step with the start.",
     [](Scenario& s, unsigned, V v) { return read_duration(v, kNoTime, kLong, s.warm_up); }},
    {"", "duration", "a duration", "The measured time, after the warm-up.",
     [](Scenario& s, unsigned, V v) { return read_duration(v, 1ms, kLong, s.duration); }},
};

constexpr ScenarioKey kCluster[] = {
    {"cluster", "nodes", "a number", "Members at the start: n0, n1, ... The first is the keymaster.",
     [](Scenario& s, unsigned, V v) { return number(v, 1, 20'000, s.cluster.nodes); }},
    {"cluster", "preset", "a word",
     "The settings to start from: \"lan\", \"wan\" or \"local\"; table [config] changes them.",
     [](Scenario& s, unsigned, V v) {
       std::size_t place = 0;
       Complaint wrong = read_word(v, kPresets, place);
       if (wrong.empty())
         s.cluster.config = by_command(place == 0 ? Config::lan() : place == 1 ? Config::wan() : Config::local());
       return wrong;
     }},
    {"cluster", "protocol", "a word",
     "The protocol under test: \"quorumor\", \"swim+lifeguard\" (quorumor with its defense off, like memberlist), "
     "\"swim\" (also without Lifeguard) or \"heartbeat\" (gossip-style heartbeats, the baseline).",
     [](Scenario& s, unsigned, V v) { return word(v, kProtocols, s.cluster.protocol); }},
    {"cluster", "lifeguard_probe", "true or false", "LHA-Probe; only with protocol \"swim+lifeguard\".",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.lifeguard.probe); }},
    {"cluster", "lifeguard_suspicion", "true or false", "LHA-Suspicion; only with protocol \"swim+lifeguard\".",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.lifeguard.suspicion); }},
    {"cluster", "lifeguard_buddy", "true or false", "The Buddy System; only with protocol \"swim+lifeguard\".",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.lifeguard.buddy); }},
    {"cluster", "lazy_repair", "true or false",
     "Whether the broadcast tree repairs itself with ids and grafts. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.lazy_repair); }},
    {"cluster", "chunk_timeouts", "true or false",
     "Whether a request for a chunk times out. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.chunk_timeouts); }},
    {"cluster", "chunk_proofs", "true or false",
     "Whether chunks are verified against the signed root. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.chunk_proofs); }},
    {"cluster", "state_tie_break", "true or false",
     "Whether members agree on one of two states that have the same version. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.state_tie_break); }},
    {"cluster", "zone_preference", "true or false",
     "Whether traffic prefers the signed zone. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.zone_preference); }},
    {"cluster", "zone_repair", "true or false",
     "Whether members repair what liars withhold between zones. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.zone_repair); }},
    {"cluster", "coordinate_bounds", "true or false",
     "Whether members bound the coordinates of others. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.coordinate_bounds); }},
    {"cluster", "forwarded_proofs", "true or false",
     "Whether members verify the origin of an event from another pool. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.forwarded_proofs); }},
    {"cluster", "proposer_rotation", "true or false",
     "Whether each round of a view has another proposer. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.proposer_rotation); }},
    {"cluster", "removal_evidence", "true or false",
     "Whether voters demand evidence for a removal from the view. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.removal_evidence); }},
    {"cluster", "own_refusals", "true or false",
     "Whether a member that gets a crash hint needs a refusal of its own. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.own_refusals); }},
    {"cluster", "refusal_quotes", "true or false",
     "Whether an ICMP error must quote the member's ping. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.refusal_quotes); }},
    {"cluster", "crash_probes", "true or false",
     "Whether a member probes after a refusal, before it marks a failure. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.crash_probes); }},
    {"cluster", "succession", "true or false",
     "Whether the root replaces the authority after a `leak`. With false, [expect_undefended] applies.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.defenses.succession); }},
    {"cluster", "crashes", "a word",
     "What ends in a crash: a \"container\" (the default: connections close, and the address is gone), a \"process\" "
     "(its machine refuses dials and datagrams), a \"machine\" (all packets are lost), or \"any\" of them.",
     [](Scenario& s, unsigned, V v) {
       std::size_t place = 0;
       Complaint wrong = read_word(v, kEndings, place);
       if (wrong.empty())
         s.cluster.endings = kEndings[place] == "any" ? std::nullopt : std::optional(static_cast<Ending>(place));
       return wrong;
     }},
    {"cluster", "start", "a word",
     "\"formed\" (all members know each other already), \"together\" (n0 bootstraps, all others join it at once) or "
     "\"staggered\" (members start one after another).",
     [](Scenario& s, unsigned, V v) { return word(v, kStarts, s.cluster.start); }},
    {"cluster", "stagger", "a duration", "Time between two starts, with start \"staggered\".",
     [](Scenario& s, unsigned, V v) { return read_duration(v, kNoTime, 1h, s.cluster.stagger); }},
    {"cluster", "joins_by", "a number", "How many seeds a joining member is given: n0, n1, ...",
     [](Scenario& s, unsigned, V v) { return number(v, 1, 64, s.cluster.joins_by); }},
    {"cluster", "keymasters", "a number", "How many members have the role keymaster, from n0 on.",
     [](Scenario& s, unsigned, V v) { return number(v, 1, 64, s.cluster.keymasters); }},
    {"cluster", "zones", "a number",
     "Number of zones. Members are assigned to them in turn; each zone has a /16 of its own.",
     [](Scenario& s, unsigned, V v) { return number(v, 1, 64, s.cluster.zones); }},
    {"cluster", "signed_zones", "true or false",
     "Whether credentials name the zones, as z0, z1, ... Only then does traffic prefer the zone.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.signed_zones); }},
    {"cluster", "views", "true or false",
     "Whether the cluster has agreed views: from its start, or from an action that enables them.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.views); }},
    {"cluster", "voters", "a number",
     "How many members have the role voter, from n0 on. Only they vote on views. 0: everybody votes.",
     [](Scenario& s, unsigned, V v) { return number(v, 0, 100, s.cluster.voters); }},
    {"cluster", "relays", "a number",
     "How many members have the role relay, from n0 on. Hidden members prefer them. Start \"formed\" then means "
     "\"together\".",
     [](Scenario& s, unsigned, V v) { return number(v, 0, 100, s.cluster.relays); }},
    {"cluster", "shared_secret", "true or false",
     "Whether members admit themselves by a passphrase, so that anybody who knows it can add any number of them.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.shared_secret); }},
    {"cluster", "access_rules", "true or false",
     "Whether two of three members have [[allow]] rules, while all send guarded data and gain and lose roles.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.has_rules); }},
    {"cluster", "calls", "true or false",
     "Whether members call each other at random, with floods, cancellations and handlers that call back.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.has_calls); }},
    {"cluster", "slow_program", "a duration",
     "How long the application of n1 pauses before it takes each event or message, until the heal.",
     [](Scenario& s, unsigned, V v) { return optional_duration(v, 1ms, 1h, s.slow_program); }},
    {"cluster", "advertise", "a word",
     "The address that members behind routers advertise: their \"own\" (the default), that of their \"router\", or a "
     "\"wrong\" one.",
     [](Scenario& s, unsigned, V v) { return word(v, kAdvertised, s.advertise); }},
    {"cluster", "hybrid_tls", "true or false", "Whether all machines have hybrid TLS, which \"post-quantum\" needs.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.hybrid_tls); }},
    {"cluster", "reserved_kinds", "true or false",
     "Whether members add rumors, messages, stream frames and record fields of reserved kinds, which others must skip.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.reserved_kinds); }},
    {"cluster", "clock_drift", "a share",
     "Gives each process its own monotonic clock, with a new origin at each start. It is fast or slow by up to this "
     "share, at most 9%. Without this key, all processes share one exact clock.",
     [](Scenario& s, unsigned, V v) { return read_rate(v, kDriftPpmMax, s.cluster.clock_drift_ppm.emplace()); }},
    {"cluster", "beta", "a share", "The share of lying members that the quorum is computed for; at most 33.3333%.",
     [](Scenario& s, unsigned, V v) { return read_rate(v, 333'333, s.cluster.parameters.beta_ppm); }},
    {"cluster", "path_attacker", "true or false",
     "Whether the quorum also withstands liars whom an attacker on the path helps; beta is 0.2 at most then.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.cluster.parameters.path_attacker); }},
    {"cluster", "epsilon_exponent", "a number",
     "The accepted probability that a draw of observers fails: ten to minus this.",
     [](Scenario& s, unsigned, V v) {
       return number(v, kEpsilonExponentMin, kEpsilonExponentMax, s.cluster.parameters.epsilon_exponent);
     }},
    {"cluster", "minimum", "a share",
     "The share of the members that keep the default minimum protection. With 50%, these are n1, n3 and so on. The "
     "others accept any protection.",
     [](Scenario& s, unsigned, V v) { return read_rate(v, kAllPpm, s.cluster.minimum_ppm); }},
    {"cluster", "min_interval", "a duration", "Shortest time between two epochs, in whole seconds.",
     [](Scenario& s, unsigned, V v) {
       Duration d{};
       Complaint wrong = read_duration(v, 1s, 24h, d);
       if (wrong.empty()) s.cluster.parameters.min_interval_s = static_cast<std::uint32_t>(d / 1s);
       return wrong;
     }},
    {"cluster", "suite", "a word", "\"chacha20-poly1305\" or \"aes-256-gcm\".",
     [](Scenario& s, unsigned, V v) {
       std::size_t place = 0;
       Complaint wrong = read_word(v, kSuites, place);
       if (wrong.empty()) s.cluster.parameters.suite = place == 0 ? Suite::chacha20_poly1305 : Suite::aes256_gcm;
       return wrong;
     }},
    {"cluster", "links_active", "a number",
     "For how many peers each member holds keys and replay windows at once. A small number makes members evict and "
     "derive them again. 0: for all peers.",
     [](Scenario& s, unsigned, V v) { return number(v, 0, 20'000, s.cluster.links_active); }},
    {"cluster", "t_fail", "a duration", "Protocol \"heartbeat\": silence after which a member counts as failed.",
     [](Scenario& s, unsigned, V v) { return read_duration(v, 1ms, kLong, s.cluster.t_fail); }},
    {"cluster", "t_cleanup", "a duration",
     "Protocol \"heartbeat\": silence after which a failed member is forgotten; usually twice t_fail.",
     [](Scenario& s, unsigned, V v) { return read_duration(v, 1ms, kLong, s.cluster.t_cleanup); }},
};

constexpr ScenarioKey kNetworkKeys[] = {
    {"network", "uplink_kbit", "a number",
     "Kilobits per second that all streams of one machine share when they send (default: no limit). Receiving has no "
     "limit.",
     [](Scenario& s, unsigned, V v) { return number(v, 8, kAnyNumber, s.uplink_kbit); }},
    {"network", "uplink_queue", "a duration",
     "With this key, datagrams share `uplink_kbit` with the streams, and are lost if they would wait longer.",
     [](Scenario& s, unsigned, V v) { return read_duration(v, 1ms, kLong, s.uplink_queue.emplace()); }},
    {"network", "latency_matrix", "text",
     "A file of round-trip times in milliseconds, one row for each host; n0 is the first host. It replaces the latency "
     "of [network] for each measured pair. A relative path starts at the current directory.",
     [](Scenario& s, unsigned, V v) { return read_text(v, 4096, s.latency_matrix_file); }},
    {"network", "matrix_jitter", "a share", "Each latency of the matrix is longer by a random share up to this (0%).",
     [](Scenario& s, unsigned, V v) { return read_rate(v, kAllPpm, s.matrix_jitter_ppm); }},
};

constexpr ScenarioKey kZones[] = {
    {"zone_link", "from", "a number", "A zone, from 0. The settings of the link apply in both directions.",
     [](Scenario& s, unsigned i, V v) { return number(v, 0, 63, s.zone_links[i - 1].from); }},
    {"zone_link", "to", "a number", "Another zone, or the same.",
     [](Scenario& s, unsigned i, V v) { return number(v, 0, 63, s.zone_links[i - 1].to); }},
};

constexpr ScenarioKey kNatKeys[] = {
    {"nat", "who", "members",
     "The members behind these routers. A share or a number is drawn among the members that are no seeds and that no "
     "earlier [[nat]] has taken. With [[nat]] or [[ports]], start \"formed\" means \"together\".",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, s.nats[i - 1].who); }},
    {"nat", "kind", "a word",
     "\"one-to-one\" (no filter), \"address-filtered\", \"port-filtered\" (by address and port; the default), "
     "\"symmetric\" (a new mapping for each destination), \"mixed\" (these four in turn) or \"firewall\" "
     "(port-filtered, without translation). Only \"one-to-one\" admits TCP.",
     [](Scenario& s, unsigned i, V v) { return word(v, kNats, s.nats[i - 1].kind); }},
    {"nat", "members_per_router", "a number", "How many members share one router, all with the same port (1).",
     [](Scenario& s, unsigned i, V v) { return number(v, 1, 200, s.nats[i - 1].members_per_router); }},
    {"nat", "mapping_timeout", "a duration", "A mapping expires after this time without an outbound datagram (30 s).",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, 1s, kLong, s.nats[i - 1].mapping_timeout); }},
};

constexpr ScenarioKey kPortsKeys[] = {
    {"ports", "who", "members",
     "The members with these restrictions, which healing does not undo. A share or a number is drawn among the members "
     "that are no seeds.",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, s.ports[i - 1].who); }},
    {"ports", "block_udp", "true or false", "Drop all datagrams from and to these members.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, s.ports[i - 1].ports.is_udp_blocked); }},
    {"ports", "close_tcp", "true or false", "Drop TCP connections to these members. They can still connect to others.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, s.ports[i - 1].ports.is_tcp_closed); }},
    {"ports", "datagram_max", "a number", "Drop longer datagrams from and to these members, as a small MTU does.",
     [](Scenario& s, unsigned i, V v) { return number(v, 64, 65'507, s.ports[i - 1].ports.datagram_max); }},
    {"ports", "segment_max", "a number",
     "Drop TCP segments with more data from and to these members, without an ICMP error. A full segment has 1,460 "
     "bytes.",
     [](Scenario& s, unsigned i, V v) { return number(v, 536, 1'459, s.ports[i - 1].ports.segment_max); }},
};

constexpr ScenarioKey kActionKeys[] = {
    {"action", "do", "a word",
     "\"crash\", \"restart\", \"leave\", \"pause\" (the process stands still), \"block\" (messages wait, timers run "
     "on), \"join\", \"churn\", \"cut\", \"flip-flop\", \"degrade\", \"mend\", \"skew\", \"event\", \"rotate\", "
     "\"retire\", \"revoke\", \"renew\" (newer credentials), \"fall\" (it crashes in the middle of a call), \"disk\" "
     "(a disk fails), \"roam\" (a new address), \"renumber\" (a new address of the member's router), \"close\" (ports "
     "close), \"reach\" (measures reached_s), \"message\" (a direct message), \"state\" (a change of member state), "
     "\"starve\" (members share a host with limited `cpu`) or "
     "\"order-views\" (the authority begins an era of views with the running members). Operations follow one another, "
     "and wait as the manual says: \"roll\" (a rolling restart), \"replace\", \"grow\", \"shrink\", \"stop\", "
     "\"start\", \"lose\" (a machine is destroyed), \"invite\", \"reinstall\" (a machine loses its disk and returns "
     "under its name), \"close-invitations\", \"renew-all\", \"enable\", \"backup\", \"restore\", \"name-root\", "
     "\"promote\" (a new role), \"evict\", \"propose\" (a planned order of the root is signed), \"succeed\" (it is "
     "carried out), \"force-order\" (by an evicted member) and \"leak\" (a thief of the authority's key harms `who`, "
     "and then "
     "the root gives its order).",
     [](Scenario& s, unsigned i, V v) { return word(v, kActions, action(s, i).what); }},
    {"action", "at", "a duration", "When the action happens, from the beginning of the measured time.",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, kNoTime, kLong, action(s, i).at); }},
    {"action", "every", "a duration", "Repeat the action at this interval.",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, 1ms, kLong, action(s, i).every); }},
    {"action", "until", "a duration", "When repetition ends (default: at the end of the measured time).",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, kNoTime, kLong, action(s, i).until); }},
    {"action", "who", "members", "The members that the action affects, or one side of a cut.",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, action(s, i).who); }},
    {"action", "peers", "members",
     "The other side of a cut, flip-flop or degradation (default: all other members). For a join: the seeds (default: "
     "joins_by honest members that run). For a renewal: the members that pass the new credentials on before their "
     "owners have them. For `reach`: the members that ping `who` (default: all others). For a message: its recipients "
     "(default: one random member). For `restore`: members that are cut off for the time `for`, and then are the only "
     "ones that the restored machine reaches, for as long again.",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, action(s, i).peers); }},
    {"action", "for", "a duration",
     "How long a pause, block, starvation, cut, flip-flop, degradation, skew (default: for ever), disk fault or closed "
     "port lasts, or a churned "
     "or fallen member stays away. For a renewal with `peers`: when the owners' operators install it (default: never). "
     "For an event: its TTL (default: 60 s; at most 1 h). For a message: its timeout (default: 10 s; at most 1 h). "
     "For `roll` and `reinstall`: the downtime. For `stop` and `start`: the time between two machines. For `grow`: "
     "when the rollout is cancelled (default: never). For `lose`: the time until the operator goes on. For `restore`: "
     "how long the machine is cut off after its start. For `leak`: the time between the harm and the order.",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, 1us, kLong, action(s, i).lasts); }},
    {"action", "cpu", "a duration",
     "With `starve`: the CPU time that `who` share in each second, so \"2s\" is two cores. \"all\" includes later "
     "members. There is one host: overlapping actions share the least of their times.",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, 10us, 1000s, action(s, i).cpu); }},
    {"action", "rejects", "true or false", "With `cut`: a router rejects the packets, with ICMP errors.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).rejects); }},
    {"action", "one_way", "true or false", "Affect only traffic from `who` to `peers`.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).one_way); }},
    {"action", "wipe", "true or false",
     "Restart without keyring, snapshot and generation. For `restore`: restore the file of votes too.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).wipe); }},
    {"action", "overlap", "true or false",
     "Whether `replace` starts the successors before it stops their predecessors (true).",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).overlaps); }},
    {"action", "returns", "true or false",
     "The former machine returns under its name: with `reinstall` it was only frozen, and with `replace` it was "
     "stolen.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).returns); }},
    {"action", "quorum", "true or false", "With `event`: each sender also signs one common event that needs a quorum.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).agrees); }},
    {"action", "power_cut", "true or false",
     "`stop` and `reinstall` end the processes without a leave. In `succeed` and `leak`, one member crashes at a write "
     "of the change.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).cuts_power); }},
    {"action", "new_root", "true or false",
     "The order of `succeed` or `leak` changes the root. Some members pin a root first, and get orders from a thief of "
     "the former root.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).changes_root); }},
    {"action", "feature", "a word", "What `enable` switches on: \"views\" or \"post-quantum\".",
     [](Scenario& s, unsigned i, V v) { return word(v, kFeatures, action(s, i).feature.emplace()); }},
    {"action", "count", "a number",
     "How many new members join. For `state`: the number of keys, of which each change draws one (1). For `roll` (1), "
     "`replace` and `shrink` (all): how many machines at a time. For `leak`: the thief's machines (2).",
     [](Scenario& s, unsigned i, V v) { return number(v, 1, 10'000, action(s, i).count); }},
    {"action", "size", "a number",
     "Bytes of an event's or a message's payload, or of a value of `state` (16). At most 16 MiB.",
     [](Scenario& s, unsigned i, V v) { return number(v, 0, limits::kLargePayload, action(s, i).size); }},
    {"action", "delete", "true or false", "`state` deletes the key instead of setting it.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).deletes); }},
    {"action", "offset", "a duration",
     "How far a skewed wall clock is ahead or, with `behind`, behind; at most 20 years. \"0s\" corrects the clock "
     "again.",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, kNoTime, kSkewMost, action(s, i).offset); }},
    {"action", "behind", "true or false", "The skewed clock is behind.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).behind); }},
    {"action", "open", "a duration", "How long a flip-flopping link is open each time.",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, 1ms, kLong, action(s, i).open); }},
    {"action", "shut", "a duration", "How long it is shut after that.",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, 1ms, kLong, action(s, i).shut); }},
    {"action", "during", "a word",
     "The call in which a `fall` crashes the process: \"call\" (the next one, after a random number of its outputs), "
     "\"write\" (one that writes a file), \"vote\" (one that writes a vote for a view) or \"urgent-write\" (one that "
     "writes what must be on disk before anything is "
     "sent).",
     [](Scenario& s, unsigned i, V v) { return word(v, kDuring, action(s, i).fall.during); }},
    {"action", "where", "a word",
     "When the process crashes: \"before\" that write, in the middle (\"torn\": the old file and a torn temporary file "
     "remain) or \"after\" it, before any other output.",
     [](Scenario& s, unsigned i, V v) { return word(v, kWhere, action(s, i).fall.where); }},
    {"action", "fault", "a word",
     "The fault of a disk: \"fail\" (each write returns an error) or \"lose\" (a crash loses the writes that the node "
     "did not wait for).",
     [](Scenario& s, unsigned i, V v) { return word(v, kDiskFaults, action(s, i).disk); }},
    {"action", "nat", "a word",
     "Where `roam` leads: behind a new router of a kind as in [[nat]], except \"mixed\", or with \"none\" to a public "
     "address (default: a new address in the same network).",
     [](Scenario& s, unsigned i, V v) { return roams_to(v, action(s, i)); }},
    {"action", "block_udp", "true or false", "`close` drops all datagrams from and to `who`.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).ports.is_udp_blocked); }},
    {"action", "close_tcp", "true or false", "`close` drops new TCP connections to `who`.",
     [](Scenario& s, unsigned i, V v) { return read_flag(v, action(s, i).ports.is_tcp_closed); }},
};

constexpr ScenarioKey kAdversaryKeys[] = {
    {"adversary", "behaviour", "a word",
     "What the adversary does; `quorumor-sim list --behaviours` lists all behaviours.",
     [](Scenario& s, unsigned i, V v) { return read_text(v, 64, liar(s, i).behaviour); }},
    {"adversary", "who", "members", "The members that lie. Leave it out for outsiders.",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, liar(s, i).who); }},
    {"adversary", "target", "members", "The members that the adversary aims at (default: the behaviour chooses).",
     [](Scenario& s, unsigned i, V v) { return read_picks(v, liar(s, i).target); }},
    {"adversary", "from", "a duration", "When the attack begins, in measured time.",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, kNoTime, kLong, liar(s, i).from); }},
    {"adversary", "until", "a duration", "When the attack ends (default: at the end of the measured time).",
     [](Scenario& s, unsigned i, V v) { return optional_duration(v, kNoTime, kLong, liar(s, i).until); }},
    {"adversary", "rate", "a number", "Acts per second, for each liar.",
     [](Scenario& s, unsigned i, V v) { return number(v, 1, 1'000'000, liar(s, i).rate); }},
    {"adversary", "share", "a share", "The share of members or datagrams that a behaviour with `share` affects.",
     [](Scenario& s, unsigned i, V v) { return read_rate(v, kAllPpm, liar(s, i).share_ppm); }},
    {"adversary", "delay", "a duration", "The delay that a behaviour with `delay` adds.",
     [](Scenario& s, unsigned i, V v) { return read_duration(v, 1us, 1h, liar(s, i).delay); }},
    {"adversary", "count", "a number", "The number that a behaviour with `count` takes, such as network prefixes.",
     [](Scenario& s, unsigned i, V v) { return number(v, 1, 100'000, liar(s, i).count); }},
};

constexpr ScenarioKey kWorkloadKeys[] = {
    {"workload", "kinds", "a list of words",
     "Random members send data in steps, until the healing. Each step draws one entry of this list: \"event\", "
     "\"message\", \"query\", \"state\" or \"tags\".",
     [](Scenario& s, unsigned, V v) { return workload_kinds(v, workload_in(s).kinds); }},
    {"workload", "pause", "a duration", "The mean time between two steps (1 s).",
     [](Scenario& s, unsigned, V v) { return read_duration(v, 1ms, 1h, workload_in(s).pause); }},
    {"workload", "bursts", "true or false", "Whether some steps send as much as a node accepts at once.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, workload_in(s).has_bursts); }},
    {"workload", "gateways", "true or false", "Whether every second member forwards events from and to another pool.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, workload_in(s).has_far_pool); }},
};

constexpr ScenarioKey kCheck[] = {
    {"check", "safety", "true or false", "Check the safety promises; a run that breaks one does not pass.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.check.safety); }},
    {"check", "liveness", "true or false",
     "At the end, undo all faults, silence the liars, and require that every member sees the true states within a "
     "time.",
     [](Scenario& s, unsigned, V v) { return read_flag(v, s.check.liveness); }},
    {"check", "within", "a duration", "That time (default: computed from the settings).",
     [](Scenario& s, unsigned, V v) { return optional_duration(v, 1ms, kLong, s.check.within); }},
};

std::vector<ScenarioKey> all_keys() {
  std::vector<ScenarioKey> out(std::begin(kTop), std::end(kTop));
  const auto add = [&](const auto& keys) { out.insert(out.end(), std::begin(keys), std::end(keys)); };
  add(kCluster);
  add(profile_keys<network>("network"));
  add(kNetworkKeys);
  add(kZones);
  add(profile_keys<zone_link>("zone_link"));
  add(kNatKeys);
  add(kPortsKeys);
  add(kActionKeys);
  add(profile_keys<degraded>("action"));
  add(kAdversaryKeys);
  add(kWorkloadKeys);
  add(kCheck);
  return out;
}

}  // namespace

const char* to_string(Protocol protocol) noexcept { return kProtocols[static_cast<std::size_t>(protocol)].data(); }
const char* to_string(NatChoice choice) noexcept {
  return choice == NatChoice::none ? "none" : kNats[static_cast<std::size_t>(choice)].data();
}
const char* to_string(Action::What what) noexcept { return kActions[static_cast<std::size_t>(what)].data(); }

std::span<const ScenarioKey> scenario_keys() noexcept {
  static const std::vector<ScenarioKey> keys = all_keys();
  return keys;
}

bool is_array_table(std::string_view table) noexcept {
  return table == "action" || table == "adversary" || table == "zone_link" || table == "nat" || table == "ports";
}

bool is_free_table(std::string_view table) noexcept {
  return table == "config" || table == "expect" || table == "expect_undefended";
}

std::vector<std::string> scenario_tables() {
  std::vector<std::string> out = {"config", "expect", "expect_undefended"};
  for (const ScenarioKey& key : scenario_keys()) {
    if (!key.table.empty() && std::find(out.begin(), out.end(), key.table) == out.end()) out.emplace_back(key.table);
  }
  return out;
}

void ensure_element(Scenario& s, std::string_view table, unsigned element, unsigned line) {
  const auto grow = [&](auto& list) {
    if (list.size() >= element) return;
    list.resize(element);
    if constexpr (requires { list.back().line; }) list.back().line = line;
  };
  if (table == "action") grow(s.actions);
  if (table == "adversary") grow(s.adversaries);
  if (table == "zone_link") grow(s.zone_links);
  if (table == "nat") grow(s.nats);
  if (table == "ports") grow(s.ports);
}

}  // namespace quorumor::sim
