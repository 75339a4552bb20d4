// A scenario: a cluster, its network, what happens to both, which members lie, what is checked and expected. A plain
// struct that a TOML file (scenario_file.h), the swarm (run/swarm.h) or a test fills. All random choices are drawn from
// the run's seed.
#pragma once

#include "crypto/keys/announcement.h"
#include "membership/parts/settings/config.h"
#include "sim/disk/disk.h"
#include "sim/net/ending.h"
#include "sim/net/network_model.h"
#include "sim/net/router.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace quorumor::sim {

// The arms of an experiment. All but the last are the same object code as the daemon's.
enum class Protocol : std::uint8_t {
  quorumor,        // observers, k witnesses, last probes
  swim_lifeguard,  // defense off: what memberlist does
  swim,            // and without Lifeguard's three components
  heartbeat        // gossip-style heartbeats with T_fail and T_cleanup (van Renesse, Minsky, Hayden 1998)
};
const char* to_string(Protocol protocol) noexcept;

// Lifeguard's components (Dadgar, Phillips, Currey 2018), for its own table. Only with swim_lifeguard.
struct Lifeguard {
  bool probe = true;      // LHA-Probe: timeouts scale with local health
  bool suspicion = true;  // LHA-Suspicion: the window shrinks as others confirm
  bool buddy = true;      // Buddy System: a ping tells a suspect that it is suspected
  friend bool operator==(const Lifeguard&, const Lifeguard&) = default;
};

// The mechanisms that a scenario can switch off one by one (membership/parts/settings/ablation.h). Only protocol
// quorumor has them, except `zone_preference`, which the attacks on zones need in every arm.
struct Defenses {
  bool lazy_repair = true;
  bool chunk_timeouts = true;
  bool chunk_proofs = true;
  bool state_tie_break = true;
  bool zone_preference = true;
  bool zone_repair = true;
  bool coordinate_bounds = true;
  bool forwarded_proofs = true;
  bool proposer_rotation = true;
  bool removal_evidence = true;
  bool own_refusals = true;
  bool refusal_quotes = true;
  bool crash_probes = true;
  bool succession = true;  // not in the core: the root's order after a leak
  friend bool operator==(const Defenses&, const Defenses&) = default;
};

// A choice of members, resolved when it is used, among the members that exist then.
//   "all"  "none"  "n3"  "n1..n5, n9"  "25%"  "7 random"  "4 observers of n3" (the best-ranked under the newest epoch)
//   "3 relays of n3" (those that it names then)  "zone 2"  "6 random of zone 1"
// Shares and numbers draw among the eligible members (run/casting.h).
struct Picks {
  enum class Kind : std::uint8_t { none, all, listed, share, number, observers, relays, zone };
  Kind kind = Kind::none;
  std::vector<std::pair<std::size_t, std::size_t>> ranges;  // listed: first and last
  std::uint32_t ppm = 0;                                    // share
  std::size_t count = 0;                                    // number, observers, relays; zone: 0 means all
  std::uint32_t zone = 0;                                   // zone
  std::size_t subject = 0;                                  // observers, relays
  std::string text;                                         // as it was written
  friend bool operator==(const Picks& a, const Picks& b) { return a.kind == b.kind && a.text == b.text; }
};

enum class Start : std::uint8_t {
  formed,    // all members know each other already (sim/world/formed.h)
  together,  // n0 bootstraps; all others start at once and join by n0
  staggered  // one after another, `stagger` apart
};

// In scenarios keymasters rotate by command, unless [config] says otherwise.
inline Config by_command(Config config) {
  config.rotate_interval = Duration::zero();
  return config;
}

struct ClusterPart {
  std::size_t nodes = 20;
  Protocol protocol = Protocol::quorumor;
  Lifeguard lifeguard;
  Defenses defenses;
  Config config = by_command({});  // a preset, with the scenario's own changes
  ClusterParameters parameters;    // beta, epsilon, suite; `defense` follows from the protocol
  Start start = Start::formed;
  Duration stagger = std::chrono::milliseconds(100);
  std::size_t joins_by = 1;             // how many seeds each is given: n0, n1, ...
  std::size_t keymasters = 1;           // how many have that role, from n0 on; n0 bootstraps
  std::size_t zones = 1;                // members are assigned to them in turn; each has a /16 of its own
  std::uint32_t minimum_ppm = kAllPpm;  // the share of the machines that keep the default minimum protection
  bool signed_zones = false;            // credentials name the zones: "z0", "z1", ...
  bool views = false;                   // the cluster has agreed views, from its start or from an `enable`
  std::size_t voters = 0;               // named voters, from n0 on; 0: everybody votes
  std::size_t relays = 0;               // members with the role relay, from n0 on
  bool shared_secret = false;           // members admit themselves by a passphrase: identities are free
  bool hybrid_tls = false;              // all machines have a hybrid key exchange
  bool reserved_kinds = false;          // members add reserved kinds to some messages, which the others must skip
  std::size_t links_active = 0;         // how many peers' keys each holds at once; 0: as many as there are
  std::optional<std::uint32_t> clock_drift_ppm{};     // see World::set_clock_drift
  std::optional<Ending> endings = Ending::container;  // of crashes and leaves; empty: each draws one
  Duration t_fail = std::chrono::seconds(5);          // heartbeat
  Duration t_cleanup = std::chrono::seconds(10);

  // Spread evenly, also over machines that are added later. n0 has one only if all have.
  bool has_minimum(std::size_t machine) const noexcept {
    return (std::uint64_t{machine} + 1) * minimum_ppm / kAllPpm > std::uint64_t{machine} * minimum_ppm / kAllPpm;
  }
  bool is_defended() const noexcept { return protocol == Protocol::quorumor && defenses == Defenses{}; }
  friend bool operator==(const ClusterPart&, const ClusterPart&) = default;
};

struct ZoneLink {
  std::uint32_t from = 0, to = 0;  // both directions
  LinkProfile profile;
  friend bool operator==(const ZoneLink&, const ZoneLink&) = default;
};

// A kind of router as a scenario names it. The first five are NatKind's.
enum class NatChoice : std::uint8_t {
  one_to_one,
  address_filtered,
  port_filtered,
  symmetric,
  firewall,
  mixed,  // the four kinds of NAT in turn
  none    // a public address
};
const char* to_string(NatChoice choice) noexcept;

// What a member behind a router gives as its address.
enum class Advertise : std::uint8_t {
  own,     // the setting is not used
  router,  // the router's public address, which members behind the same router cannot reach
  wrong    // an address where no machine is
};

// Members behind routers, from their first start on (run/placement.h).
struct NatPart {
  Picks who;
  NatChoice kind = NatChoice::port_filtered;
  std::size_t members_per_router = 1;
  Duration mapping_timeout = RouterSpec{}.mapping_timeout;
  unsigned line = 0;
  friend bool operator==(const NatPart&, const NatPart&) = default;
};

// Members with closed ports or a small MTU, from their first start on.
struct PortsPart {
  Picks who;
  Ports ports;
  unsigned line = 0;
  friend bool operator==(const PortsPart&, const PortsPart&) = default;
};

struct Action {
  enum class What : std::uint8_t {
    crash,    // without a leave; the disk stays
    restart,  // starts the crashed ones of `who`, with their disks; with `wipe`, without
    leave,
    pause,        // for `lasts`
    block,        // for `lasts`: messages wait, timers run on
    join,         // new members: `count` of them, by `peers`, else by `joins_by` honest members that run then
    churn,        // each `every`, one of `who` crashes; it starts again `lasts` later
    cut,          // between `who` and `peers` (default: all others), for `lasts` or to the end; one_way: from `who`
    flip_flop,    // the same links, open and shut by turns
    degrade,      // links between `who` and `peers` get `profile`; one_way: from `who` only
    mend,         // undoes every cut, flip-flop, degradation and `close`
    skew,         // wall clocks of `who`, by `offset`
    event,        // each of `who` broadcasts one user event
    rotate,       // a keymaster begins the next epoch
    retire,       // a keymaster retires all epochs older than its newest
    revoke,       // the authority revokes `who`, through some other running member
    renew,        // the authority issues them newer credentials; `peers` hand these out first, if given: then the
                  // operator of each installs its own `lasts` later, or never
    fall,         // crashes in the middle of a call: its remaining outputs do not happen; starts again after `lasts`
    disk,         // disks of `who` fail, or lose writes that the node does not wait for, for `lasts` or to the end
    roam,         // `who` get new addresses: behind new routers of kind `nat`, or else where they are
    renumber,     // the routers of `who` get new public addresses
    close,        // `ports` of `who` close, for `lasts` or to the end
    reach,        // each of `peers` (default: all others) pings `who` until a datagram of its own arrives there
    message,      // each of `who` sends a direct message to each of `peers` (default: one random member)
    state,        // each of `who` sets or deletes one of `count` keys of its state
    order_views,  // the authority begins the next era of views with the running members, and tells `who`
    starve,       // `who` share a host with `cpu`, for `lasts` or to the end
    // Operations (sim/run/operator.h). `count` machines at a time, where it applies.
    roll,               // `who` leave, and start again `lasts` later
    replace,            // new machines take over from `who`, which are discarded
    grow,               // `count` new machines; with `lasts`, they are discarded again after that time
    shrink,             // `who` leave and are discarded
    stop,               // `who` leave, `lasts` apart, and keep their disks
    start,              // the stopped ones of `who` start, `lasts` apart
    lose,               // `who` crash and are discarded; the operator reacts `lasts` later
    invite,             // `count` new machines join by an invitation
    reinstall,          // `who` are discarded, and return `lasts` later under their names, by an invitation
    close_invitations,  // all that are open
    renew_all,          // one file with the renewals of all members, given to one member
    enable,             // `feature`
    backup,             // of the disks of `who`
    restore,            // `who` start from their backups; with `lasts`, cut off for that long
    name_root,          // 2 of 3 keys
    promote,            // `who` get the role voter where voters are named, and otherwise the role ops
    evict,              // the first of `who` that the cluster can spare is revoked, and ends `lasts` later
    propose,            // a planned order, for the next `succeed`; with `lasts`, at a node that is cut off
    succeed,            // a planned order of the root begins the next term
    force_order,        // a revoked member carries out the proposed order
    leak                // a thief admits `count` machines and harms `who`; the root's order follows `lasts` later
  };
  enum class Feature : std::uint8_t { views, post_quantum };
  What what = What::crash;
  Duration at{};                  // from the beginning of the measured time
  std::optional<Duration> every;  // again and again, until `until`
  std::optional<Duration> until;
  Picks who, peers;
  std::optional<Duration> lasts;
  std::optional<Duration> cpu;                                                // starve: in each second
  std::optional<Duration> offset;                                             // skew; zero: the right time again
  Duration open = std::chrono::seconds(20), shut = std::chrono::seconds(20);  // flip_flop
  bool one_way = false, wipe = false, behind = false, deletes = false;
  bool rejects = false;            // cut: a router answers with ICMP errors
  bool returns = false;            // reinstall: a machine is only frozen; replace: it is stolen
  bool overlaps = true;            // replace: the successors start first
  bool cuts_power = false;         // stop, reinstall: a crash instead of a leave; succeed, leak: one crash at a write
  bool changes_root = false;       // succeed, leak
  std::optional<Feature> feature;  // enable
  std::size_t count = 0;           // join: members; state: keys
  std::size_t size = 16;           // event, message, state: bytes of the payload or value
  bool agrees = false;             // event: `who` sign one that needs a quorum as well
  LinkProfile profile;             // degrade
  Fall fall;                       // fall; its `outputs` is drawn
  Disk::Fault disk = Disk::Fault::none;
  std::optional<NatChoice> nat;  // roam
  Ports ports;                   // close
  unsigned line = 0;             // in the file, for messages
  friend bool operator==(const Action&, const Action&) = default;
};
const char* to_string(Action::What what) noexcept;
constexpr bool is_operation(Action::What what) noexcept { return what >= Action::What::roll; }
constexpr bool begins_term(Action::What what) noexcept { return what >= Action::What::succeed; }

// One behaviour of one group of liars or of outsiders; sim/adversary has the list.
struct AdversaryPart {
  std::string behaviour;
  Picks who;                          // members that lie; none for outsiders
  Picks target;                       // whom it aims at; none: the behaviour chooses
  Duration from{};                    // of the measured time
  std::optional<Duration> until;      // else to the end of it
  std::uint32_t rate = 10;            // acts per second, for each liar
  std::uint32_t share_ppm = 500'000;  // for behaviours that take a share
  Duration delay = std::chrono::seconds(1);
  std::size_t count = 0;  // by behaviour: Sybils, prefixes ...
  unsigned line = 0;
  friend bool operator==(const AdversaryPart&, const AdversaryPart&) = default;
};

// Random data from random members, until the healing (run/applications.h).
struct Workload {
  enum class Kind : std::uint8_t { event, message, query, state, tags };
  std::vector<Kind> kinds;                   // each step draws one; not empty
  Duration pause = std::chrono::seconds(1);  // the mean time between two steps
  bool has_bursts = false;                   // some steps send as much as a core accepts at once
  bool has_far_pool = false;                 // gateways forward events from and to a second pool (run/far_pool.h)
  friend bool operator==(const Workload&, const Workload&) = default;
};

struct CheckPart {
  bool safety = true;
  bool liveness = true;            // heal at the end, and wait
  std::optional<Duration> within;  // for liveness; else computed (check/liveness.h)
  friend bool operator==(const CheckPart&, const CheckPart&) = default;
};

// "false_deaths" "= 0", "<= 3", "> 0", "1.4..1.8"; names are those of measure/figures.h.
struct Expectation {
  std::string figure;
  double least = -1e300, most = 1e300;
  std::string text;
  unsigned line = 0;
  friend bool operator==(const Expectation&, const Expectation&) = default;
};

struct Scenario {
  std::string name = "unnamed";
  std::string description;
  std::uint64_t seed = 1;
  unsigned runs = 1;
  Duration warm_up = std::chrono::seconds(5);
  Duration duration = std::chrono::seconds(60);
  ClusterPart cluster;
  LinkProfile network;                       // everywhere
  std::optional<std::uint64_t> uplink_kbit;  // per second, for the streams of each machine
  std::optional<Duration> uplink_queue;      // with it, datagrams use the uplink too
  std::string latency_matrix_file;           // the caller reads it into `latency_matrix`
  std::shared_ptr<const LatencyMatrix> latency_matrix;
  std::uint32_t matrix_jitter_ppm = 0;
  std::vector<ZoneLink> zone_links;
  std::vector<NatPart> nats;
  Advertise advertise = Advertise::own;
  std::vector<PortsPart> ports;
  std::vector<Action> actions;
  std::optional<Workload> workload;
  bool has_rules = false;  // cast/guards.h
  // The application of kSlowMember pauses this long before it takes an event or a message, until the heal.
  std::optional<Duration> slow_program{};
  static constexpr std::size_t kSlowMember = 1;
  bool has_calls = false;  // run/call_traffic.h
  std::vector<AdversaryPart> adversaries;
  CheckPart check;
  std::vector<Expectation> expect;             // if cluster.is_defended()
  std::vector<Expectation> expect_undefended;  // otherwise

  bool has_operations() const { return std::ranges::any_of(actions, is_operation, &Action::what); }
  bool has_successions() const { return std::ranges::any_of(actions, begins_term, &Action::what); }
  bool has_thief() const { return std::ranges::count(actions, Action::What::leak, &Action::what) > 0; }
  bool enables(Action::Feature feature) const {
    return std::ranges::any_of(actions, [feature](const Action& action) { return action.feature == feature; });
  }
  friend bool operator==(const Scenario&, const Scenario&) = default;
};

}  // namespace quorumor::sim
