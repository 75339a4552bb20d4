// Decides when members that are gone are omitted from the digest that members compare, and when this node forgets them
// (docs/protocol/detection.md). Why: where machines are replaced by new identities, the list of those that were
// would grow until the table is full, every newcomer would have to be told of them, and every restart would read them.
//
//  * Omitted: who has left or is evicted, at once; who has been Dead, or Unreachable and unheard, for `rank_after`.
//    Omitted members are still held, listed and probed now and then, but syncs tell nobody of them.
//  * Members omit together, although each has a time of death of its own: at whole tenths of `rank_after` by the wall
//    clock. Else the digests of all would differ at every death for as long as its detection took, and cause syncs.
//  * A newcomer has its own times. It follows the others: a peer's digest that is its own, but for one member that is
//    gone here too (or for all of them), says that the peer omits that one.
//  * Where two members differ after all, a sync settles it (services/sync/sessions.h): who has not met the member
//    alive, or no longer holds it for alive, agrees with the peer that omits it. Who does hold it for alive objects:
//    then the other counts it again, and its time begins anew. So a member that a broken path hides from one node alone
//    is not forgotten there. The objector also passes the denial on to the member, as a belief (way_back.h): a peer
//    that has forgotten the member takes only a newer claim, and the two may be unable to open a stream.
//  * Forgotten: who has been gone for `reap_after`, or for `reap_left_after` if it has left or is evicted. Its newest
//    claim is kept as a floor (membership/table/floors.h). This node itself is never forgotten, nor is a member that a
//    service keeps.
//  * A departure from before this process is timed by the wall clock as it is now, because a machine often starts with
//    a wrong clock and corrects it later. A clock outside the validity of this node's credential is not used.
//
// What a lying peer can do: omit whom others show, which matters to newcomers that ask nobody else; and object for
// ever, which keeps the member in the table, as if this rule did not exist. `quorumor forget` removes it. Its
// denials move a member's incarnation no more often than its own beliefs could.
//
// Cost, each period: a walk over the unsettled members, and kLookedAt others. Each digest that differs: kFollowed
// hashes.
#pragma once

#include "membership/parts/needs.h"
#include "membership/table/snapshot.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

class Reaper {
 public:
  static constexpr std::size_t kLookedAt = 16;
  static constexpr std::size_t kFollowed = 16;
  static constexpr Duration kFloorsInterval = 1h;  // between two looks for floors that have ended
  // A member is told of one denial in this many periods, so liars cannot use up its budget for this node's pings.
  static constexpr int kDenialPeriods = 96;
  static constexpr std::size_t kDeniedMost = 32;  // members in that time

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, UsesTable, ReadsContacts, UsesFloors, ReadsVerdicts,
                                UsesSnapshot, UsesEffects, ReadsServices>;

  explicit Reaper(const Needs& needs) : s_(needs) {}

  const Needs& state() const noexcept { return s_; }
  // Once a period; other machines' deadlines cause the calls.
  void on_timer();
  // The digest of this peer is not this node's. True if it is now: the peer omits members that are gone here as well.
  bool follows(const Member& peer, std::uint64_t digest);
  // A peer omits this member, which this node shows. True if this node omits it as well from now on.
  bool agrees(Member& member);
  // A peer knows that this node omits this member, and holds it for alive.
  void on_objection(Member& member);
  // For the snapshot; nullopt unless the member is omitted and gone.
  std::optional<SnapshotRecord::Gone> gone(const Member& member) const;
  // Call after the record has been restored into the table.
  void restore(const SnapshotRecord& record);

 private:
  struct Denial {
    NodeId member;
    Instant at;
    bool is_repeated = false;
  };
  struct StoredDeparture {
    WallTime at;
    Instant state_since;  // of the member when it was restored; any other value means that its state has changed
  };
  std::optional<WallTime> stored_departure(const Member& member) const;
  bool is_clock_past_credential() const;
  void pass_on_denial(const Member& member);
  void repeat_denials();
  void set_omitted(Member& member, bool omitted);
  Instant gone_since(const Member& member) const;
  bool is_shown_gone(const Member& member) const noexcept;
  bool is_omission_due(const Member& member) const;
  bool is_over(const Member& member) const;

  Needs s_;
  PerMember<Instant> objected_at_{s_.table};
  PerMember<std::optional<StoredDeparture>> stored_{s_.table};
  Instant started_at_ = s_.now;
  Instant period_at_, floors_at_;
  boost::container::static_vector<Denial, kDeniedMost> denials_;  // oldest first
  std::size_t next_ = 0;                                          // the place in the table to go on from
};

}  // namespace quorumor
