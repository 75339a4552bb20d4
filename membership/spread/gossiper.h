// Gossip in datagrams of its own, beside the probes: while rumors are queued, each tick sends some to a few random
// members (zones.h) with proven endpoints. Without rumors there is no tick: an idle node sleeps between probes.
//
// * A tick every gossip_interval. With a backlog, which is more than one tick can send once, every gossip_interval_min:
//   otherwise a queue that a mass join filled would take minutes, and all members' views would lag by them.
// * While all that is queued is news of origins that have used most of their budgets (Purpose::excess), a tick every
//   probe interval; with a backlog of it, every gossip_interval. Why: members that say as much as they may would
//   otherwise make everybody send fifteen datagrams a second without end. After a quiet time, news that hurries is sent
//   at once, and such news waits for the whole interval.
// * While members flood this node (Quotas::is_flooded), refutations wait for the probe interval too, except for a
//   backlog of kFloodBacklog ticks. Why: flooders that accuse everybody cause several refutations a second, and a
//   refutation has several seconds before any window ends. The news of other members keeps its pace.
// * An overloaded node never hurries for a backlog, and waits its patience between ticks (waits.h). Pings and acks
//   still carry rumors, and orders keep their pace.
// * Never more than gossip_bandwidth over any second, backlog or not; a tick that this limit cuts short continues
//   later.
// * If a tick sent nothing (all queued rumors are about the only peer, or no endpoint is proven), the next comes after
//   a probe interval, or after a new rumor.
// * Ended rumors leave the queue. If there was no receiver for kPatience (this node is alone, or every tick sends
//   nothing), the queue keeps no more than kKeptAlone. Why: a node that is alone for days would otherwise keep
//   thousands of rumors and send them all to the first member that joins, which gets the current state by its sync.
#pragma once

#include "membership/spread/byte_budget.h"
#include "membership/spread/sender.h"

namespace quorumor {

class Gossiper {
 public:
  static constexpr std::size_t kPeersMost = 16;  // the maximum of gossip_fanout
  static constexpr std::size_t kKeptAlone = 64;
  static constexpr Duration kPatience = 60s;
  static constexpr std::size_t kFloodBacklog = 6;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesSampler, ReadsTable, ReadsContacts, UsesQueue,
                                UsesCounters, ReadsLive, ReadsQuotas, ReadsMuting, ReadsServices>;

  Gossiper(const Needs& needs, Sender& sender) : s_(needs), sender_(sender), budget_(needs.config.gossip_bandwidth) {}
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  void trim();
  bool is_backlog(std::size_t bytes) const noexcept;
  Duration interval() const noexcept;

  Needs s_;
  Sender& sender_;
  ByteBudget budget_;
  Instant last_tick_;
  std::optional<std::uint64_t> vain_at_;  // the last tick sent nothing: RumorQueue::pushes at that time
  std::optional<Instant> nobody_since_;   // since when there are rumors but no receiver
};

}  // namespace quorumor
