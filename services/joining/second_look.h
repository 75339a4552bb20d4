// Looks twice at what a sync has taught. Why: the member at its other end may have left members out, or told old
// records, and may then hide that: it shows this node's own digest in its pings, and so do its friends, and this node
// finds no lasting difference (membership/intake/digest_watch.h).
//
// Some time after a sync that this node has begun, or by which it has joined, it pings two members that chance picks:
// one among all, and one in other groups than the peer of that sync if there are any. (If both were, two liars in other
// groups would get all looks where the honest members share the peer's.) A frame states a digest of all that its sender
// knows, so it need not be asked about single records. If it differs although others agree, this node syncs with that
// member. Nothing else follows: after a partition honest members differ too. Then it looks again, kLooks times in all,
// each time after twice the wait.
//
// Cost: 2 * kLooks pings for each sync that this node begins, and at most as many further syncs, with each member one
// in a sync_interval. What remains: if all members that this node knows lie, no look helps; the census tells it then
// (membership/parts/peers/census.h).
#pragma once

#include "membership/detect/probes.h"
#include "membership/intake/frame_intake.h"

namespace quorumor {

class SecondLook {
 public:
  static constexpr unsigned kLooks = 3;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsContacts, UsesSampler, UsesTable, ReadsLive,
                                ReadsSilent, ReadsLeaving, UsesPolicy>;

  SecondLook(const Needs& needs, FrameIntake& frames, Probes& probes) : s_(needs), frames_(frames), probes_(probes) {}

  // Such a sync has succeeded. While it still looks because of another, this changes nothing.
  void on_synced(const NodeId& peer);
  void on_sync_ended(const StreamEnded& ended, bool was_joined) {
    if (ended.succeeded && (!ended.inbound || !was_joined)) on_synced(ended.peer);
  }
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  void look();

  Needs s_;
  FrameIntake& frames_;
  Probes& probes_;
  NodeId taught_by_{};
  unsigned left_ = 0;  // looks
  Instant at_;         // the next, if any is left
  Duration wait_{};    // before it
};

}  // namespace quorumor
