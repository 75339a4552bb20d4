// The waits that depend on load. A caller asks how long to wait for an answer, or how to pace its work, and computes
// no such time itself. docs/protocol/overload.md has them as a table.
//
// The inputs are Lifeguard's health score, the round trip, and the two measurements of overload.h: the *patience*,
// which follows from this host's lag, and the *queue patience*, which follows from the queue on its link. Both are zero
// on a healthy node. Acks, nacks, votes, lease rounds and the gossip of orders never wait.
//
// An attacker can still: use up this node's CPU, and so delay its detection of a crash by 120 periods outside triage.
// A probe waits the patience once for the member and once for its relays, which makes 28 periods at most with its usual
// timeouts. No verdict needs more than four probes in a row.
#pragma once

#include "membership/load/overload.h"

#include <algorithm>

namespace quorumor {

class Waits final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;

  explicit Waits(const ServiceHost& host) : s_(host), load_(host.services.get<Overload>()) {}

  // --- for an answer ---
  // One step of a probe. `timeout` follows from the round trip.
  Duration for_ack(const Member& target, ProbeKind kind, Duration timeout, int health_score) const noexcept;
  // The least time from a probe's ping to its next step.
  Duration after_ping(const Member& target, ProbeKind kind, bool is_triage) const noexcept;
  // The time that a member may need on a host as busy as this one.
  Duration for_member(const Member& member, bool is_triage = false) const noexcept;
  // Any other timeout that blames a peer or a path.
  Duration for_peer(Duration usual = {}) const noexcept { return std::max(usual, load_.patience()); }
  // The least time for a voter's checks.
  Duration for_view_reply() const noexcept { return for_peer(load_.congestion_patience()); }

  // --- between pieces of work ---
  bool may_hurry_gossip() const noexcept;
  Duration between_gossip(Duration usual) const noexcept { return std::max(usual, for_view_reply()); }
  Duration between_view_repeats() const noexcept;
  struct Burst {
    int count = 1;
    Duration pause{};
  };
  // The pace of first pings to new members. `sent` counts those of this process.
  Burst first_pings(std::uint64_t sent) const noexcept;
  Duration between_first_syncs() const noexcept;
  // How long digests must differ before a sync.
  Duration before_sync(Duration usual) const noexcept;

 private:
  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsContacts, ReadsLive> s_;
  const Overload& load_;
};

}  // namespace quorumor
