// Anti-entropy for events: starts a sync when this node's live events differ from those of other members. The tree
// offers an event only briefly, and gaps show only while the origin runs (event_gaps.h). A comparison also finds what
// this node missed in a partition, what a rate limit deferred, and events whose origin has restarted or is gone.
//
// Rules:
// * Every ack carries a summary of its sender's store (EventStore::summary). Only acks to this node's own probes count,
//   so liars can neither cause syncs nor hide a difference more often than they are probed.
// * After kDifferences such acks in a row differ, this node syncs with the sender of the last. The sync exchanges
//   events in both directions. One member that lags therefore starts the sync itself, and the others do not.
// * The pause between these syncs doubles within kPauses until an ack matches. While members flood this node, it is the
//   longest one. Why: a flooder, or a clock that is far off, causes a difference that no sync ends.
#pragma once

#include "base/backoff.h"
#include "services/events/event_store.h"

namespace quorumor {

class EventRepair {
 public:
  static constexpr unsigned kDifferences = 2;
  static constexpr Duration kPauseMax = 32s;
  static constexpr Backoff::Range kPauses{2s, kPauseMax};

  using Needs = quorumor::Needs<ReadsClock, ReadsJoined, ReadsQuotas, UsesEffects>;

  EventRepair(const Needs& needs, const EventStore& store) : s_(needs), store_(store) {}

  // `peer` has answered a probe of this node. `summary` is 0 if the ack has none.
  void on_ack(const Member& peer, std::uint8_t summary) {
    if (summary == 0 || !s_.joined) return;
    if (store_.matches(summary)) {
      differences_ = 0;
      backoff_.reset();
      return;
    }
    differences_ = std::min(differences_ + 1, kDifferences);
    const Duration pause = s_.quotas.is_flooded(s_.now) ? kPauseMax : backoff_.pause(kPauses);
    if (differences_ < kDifferences || (synced_at_ && s_.now < *synced_at_ + pause)) return;
    if (synced_at_) backoff_.grow(kPauses);
    differences_ = 0;
    synced_at_ = s_.now;
    s_.effects.post(SyncWished{peer.id()});
  }

 private:
  Needs s_;
  const EventStore& store_;
  unsigned differences_ = 0;  // in a row
  Backoff backoff_;
  std::optional<Instant> synced_at_;
};

}  // namespace quorumor
