// The table of the core's settings: each member of Config with its name, range and reason to change it. The range
// check, the parser of configuration files, the example file and `quorumor config show` all use this table, so every
// setting is checked, documented and read. If a member of Config is missing here, the build fails.
#pragma once

#include "membership/parts/settings/config.h"

#include <string_view>
#include <variant>

namespace quorumor {

struct ConfigKey {
  // A service's setting has no member in Config, only a default.
  struct OfService {
    std::int64_t initial;
    bool is_duration;
  };
  // std::size_t on 64 bits. On 32 bits, std::size_t is unsigned, which Member must not list twice.
  using WideCount = unsigned long;
  using Member = std::variant<Duration Config::*, unsigned Config::*, WideCount Config::*, bool Config::*, OfService>;
  std::string_view name;
  Member member;
  std::int64_t least, most;  // nanoseconds if the member is a Duration; 0 and 1 if it is a bool
  std::string_view doc;      // what it does and why to change it; full sentences, for operators

  constexpr ConfigKey(std::string_view n, Duration Config::*m, Duration from, Duration to, std::string_view d)
      : name(n), member(m), least(from.count()), most(to.count()), doc(d) {}
  constexpr ConfigKey(std::string_view n, unsigned Config::*m, std::int64_t from, std::int64_t to, std::string_view d)
      : name(n), member(m), least(from), most(to), doc(d) {}
  constexpr ConfigKey(std::string_view n, WideCount Config::*m, std::int64_t from, std::int64_t to, std::string_view d)
      : name(n), member(m), least(from), most(to), doc(d) {}
  constexpr ConfigKey(std::string_view n, bool Config::*m, std::string_view d)
      : name(n), member(m), least(0), most(1), doc(d) {}
  constexpr ConfigKey(std::string_view n, Duration initial, Duration from, Duration to, std::string_view d)
      : name(n), member(OfService{initial.count(), true}), least(from.count()), most(to.count()), doc(d) {}
  constexpr ConfigKey(std::string_view n, std::int64_t initial, std::int64_t from, std::int64_t to, std::string_view d)
      : name(n), member(OfService{initial, false}), least(from), most(to), doc(d) {}

  bool is_duration() const noexcept {
    const auto* own = std::get_if<OfService>(&member);
    return own != nullptr ? own->is_duration : std::holds_alternative<Duration Config::*>(member);
  }
  bool is_flag() const noexcept { return !is_duration() && least == 0 && most == 1; }
  std::int64_t read(const Config& config) const noexcept;  // in the unit of `least`; saturates at the maximum
  void write(Config& config, std::int64_t value) const;    // requires: least <= value <= most
  bool allows(std::int64_t value) const noexcept { return value >= least && value <= most; }
  std::string text(std::int64_t value) const;  // "500ms", "4", "true"
  std::string range() const;                   // "20ms to 1m", "0 to 16", "true or false"
};

inline constexpr ConfigKey kConfigKeys[] = {
    {"probe_interval", &Config::probe_interval, 20ms, 60s,
     "The probe period: each node probes one member per period. Shorter finds failures sooner and costs more "
     "datagrams; longer suits slow or metered links."},
    {"probe_timeout", &Config::probe_timeout, 5ms, 30s,
     "How long a ping may go unanswered before relays are asked; at most half of probe_interval. This value applies "
     "until a member's round trips have been measured, and is the upper bound afterwards. Raise it with probe_interval "
     "where round trips are long."},
    {"probe_timeout_min", &Config::probe_timeout_min, 1ms, 30s,
     "The lower bound of the timeout that is computed from measured round trips. Raise it if machines stall for longer "
     "than this (busy hosts, garbage collection) and healthy members are probed through relays."},
    {"indirect_probes", &Config::indirect_probes, 0, 16,
     "How many relays are asked when a ping goes unanswered; 0 asks none. More relays tolerate more packet loss, and "
     "cost a few datagrams per failed probe."},
    {"suspicion_mult", &Config::suspicion_mult, 1, 100,
     "How long a suspected member has to refute: this value times probe_interval times the logarithm (base 10, at "
     "least 1) of the number of members. Raise it if healthy members are declared dead; lower it to learn of deaths "
     "sooner."},
    {"retransmit_mult", &Config::retransmit_mult, 1, 32,
     "How often a node passes each rumor on: this value times the logarithm of the number of members. Raise it on "
     "lossy networks."},
    {"stream_probe", &Config::stream_probe,
     "Whether a member that does not answer a ping is also tried by TLS over TCP, beside the relays. This keeps "
     "members alive where UDP is blocked; set it to false if lost UDP is to count as a failure."},
    {"gossip_interval", &Config::gossip_interval, 10ms, 10s,
     "How often waiting rumors are sent. Shorter spreads news faster."},
    {"gossip_interval_min", &Config::gossip_interval_min, 1ms, 10s,
     "When rumors pile up, gossip_interval shrinks down to this value. Set both to the same value for a fixed pace."},
    {"gossip_bandwidth", &Config::gossip_bandwidth, 4096, 1'000'000'000,
     "Bytes per second: gossip_interval shrinks only while this node's gossip sends less. Lower it on metered links."},
    {"gossip_fanout", &Config::gossip_fanout, 1, 16,
     "To how many members rumors are sent each time. More spreads news faster and costs proportionally more traffic."},
    {"sync_interval", &Config::sync_interval, 1s, 1h,
     "The shortest time between two syncs that this node starts with the same peer. Longer saves bandwidth in "
     "clusters whose members change all the time."},
    {"sync_patience", &Config::sync_patience, 100ms, 10min,
     "How long two member lists must differ before a sync starts; gossip usually settles the difference first. Raise "
     "it in clusters whose members change all the time."},
    {"rejoin_interval", &Config::rejoin_interval, 1s, 1h,
     "How often this node dials the addresses of `join` that are not members, and some of the members that it "
     "considers dead. Shorter heals a partition sooner. A restarted node without seeds continues alone after four "
     "intervals, but at least one minute and at most two."},
    {"stream_deadline", &Config::stream_deadline, 100ms, 60s,
     "How long a TLS connection may take until its peer has authenticated. Raise it for very slow links; lower it to "
     "free the connections of strangers sooner."},
    {"sync_deadline", &Config::sync_deadline, 1s, 10min,
     "How long a sync may take. Raise it for large clusters on slow links."},
    {"rotate_interval", &Config::rotate_interval, 0s, 8760h,
     "How often a node whose credential has the role keymaster rotates the cluster's key by itself; 0s means never. "
     "Other nodes ignore this setting. Use the same value on all keymasters, because they stand in for one another. "
     "Shorter limits how long a stolen key is useful, and how long the same members observe one another."},
    {"leave_linger", &Config::leave_linger, 100ms, 60s,
     "How long a leaving node waits, at most, to hand over its data and for members to acknowledge the leave. The "
     "handover may take 60 % of it. The process ends at most two seconds after this time; keep this below your service "
     "manager's stop timeout."},
    {"rank_after", &Config::rank_after, 10s, 1h,
     "How long a member must be dead, or unreachable and unheard, before others take its place as an observer for "
     "good. Shorter lets a cluster that lost many members at once agree on deaths sooner; longer makes it harder for "
     "an attacker who cuts observers off to choose their replacements."},
    {"reap_after", &Config::reap_after, 10s, 8760h,
     "How long a member must be dead, or unreachable and unheard, before this node forgets it. A member that was "
     "forgotten returns by itself when it speaks, if one side still has the other's address in `join`. Shorter keeps "
     "member lists small where machines are replaced all the time; keep it longer than any outage that should heal by "
     "itself, and longer than rank_after."},
    {"reap_left_after", &Config::reap_left_after, 10s, 8760h,
     "How long this node keeps a member that has left, or that is evicted, in its list."},
    {"members_max", &Config::members_max, 2, 16'384,
     "The most members this node keeps, including the dead ones that it has not forgotten yet. It bounds memory; keep "
     "it well above the size of your cluster."},
    {"view_max", &Config::view_max, 0, 1024,
     "The most members that this node probes in turn, sends gossip to and asks; 0 means all, else at least 32. The "
     "node still holds all members, and judges by them who is dead. Set it in clusters of thousands, where a node "
     "would "
     "keep keys, and a firewall a connection, for every other member. A cluster that admits by a passphrase ignores "
     "it."},
    {"streams_max", &Config::streams_max, 4, 4096,
     "The most TLS connections at once, inbound and outbound together. Four times as many are allowed in addition "
     "for frames, for calls that this node makes, and for calls that it serves. "
     "Each costs memory and a file descriptor."},
    {"proving_pings", &Config::proving_pings, 1, 1000,
     "Pings per second to addresses that have not yet proven that they belong to a member. The limit keeps liars from "
     "using this node to flood others; a higher one speeds up a mass restart. After a rotation by this node, as many "
     "more pings per second ask who holds the new key. In a mass start, those of the first 3 s go at once."},
    {"relay_bandwidth", &Config::relay_bandwidth, 0, 1'000'000'000,
     "Bytes per second that this node carries to and from members behind NAT; 0 refuses to relay. Lower it on metered "
     "links. A cluster with such members needs at least one reachable member that relays."},
    {"relay_members", &Config::relay_members, 1, 16'384,
     "The most members that may use this node as their relay. Each sends it a datagram every 20 seconds."},
};

}  // namespace quorumor
