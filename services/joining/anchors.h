// Keeps a few members that this node dials first after a restart: its anchors. Why: the other remembered members are
// dialled by a draw, so whoever fills the member list fills the draw, as Bitcoin's address tables were filled (Heilman,
// Kendler, Zohar, Goldberg: "Eclipse attacks on Bitcoin's peer-to-peer network", 2015; their countermeasures 3 and 5).
//
//  * An anchor is a member whose address this node has proven. The sampler draws it, from groups without an anchor if
//    there are any (defense/sampling/groups.h). So the members of one group, however many, get one place until every
//    other group has one.
//  * Test before evict: an anchor stays until it has left, is evicted, or has failed its probes and lapsed
//    (membership/state/standing.h). So newcomers displace no anchor. One place is filled each rejoin_interval, so the
//    members that this node meets first do not get all places either.
//  * Nothing changes while this node knows too few members: then the members that fail may be the honest ones.
//
// Bound: kAnchorsMax ids, which the snapshot holds. Cost: a pass over the members while a place is free.
#pragma once

#include "membership/parts/needs.h"
#include "membership/table/snapshot.h"

namespace quorumor {

class Anchors {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsContacts, UsesSampler, UsesTable, ReadsJoined,
                                ReadsCensus, UsesPolicy, UsesSnapshot>;

  explicit Anchors(const Needs& needs) : s_(needs), review_at_(s_.now + s_.config.rejoin_interval) {}

  // From the snapshot, after its members. Ids that name no other member are passed over.
  void restore(const AnchorIds& ids);
  const AnchorIds& ids() const noexcept { return ids_; }  // oldest first; all are in the table
  bool has(const Member& member) const noexcept;

  void on_timer();
  std::optional<Instant> next_deadline() const;
  void on_erase(const Member& member);

 private:
  void drop_failed();
  void fill_one();

  Needs s_;
  AnchorIds ids_;
  Instant review_at_;
};

}  // namespace quorumor
