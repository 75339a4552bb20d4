// Decides which members rank as observers and which count at this node (docs/protocol/quorum.md). Why: where
// machines crash and are replaced by new identities, ranks full of dead members would leave no observer to accuse, and
// records of dead members would raise n at every newcomer. And no attacker must gain by cutting observers off.
//
//  * A Dead or Unreachable member keeps its rank and is skipped, at most 2m of them (defense/quorum/quorum_policy.h),
//    until it lapses. Then it leaves the population, and is neither skipped nor counted.
//  * A member lapses once it has been Dead, or Unreachable and unheard, for `rank_after`.
//  * The members that have been Dead longest lapse sooner while more members rank than n, which (m, k) is computed for.
//    In a partition there are never more: all were live within n's hour. So only newcomers, which the operator admits,
//    cause this, each for one dead member; and n members still rank. Unreachable members never lapse sooner, because no
//    quorum has agreed on them.
//  * A candidate is a member that others have told this node of and that this node has not met. It ranks and counts
//    until this node's own first probe of it fails, and does not enter n's peak. A member is met if this process has
//    heard it (directly, by a relay, by TLS), or has taken a core newer than its first.
//  * A lapsed member that is Alive by a newer core, or a candidate that is met, ranks and counts again at once.
//
//  * A member of whose present generation two processes are known (a copied directory, a restored machine) does not
//    rank until it has a later generation: nobody can tell which of the two speaks.
//
// This class also updates the policy's view, the live count and the probe schedule. With the defense off there are no
// candidates, and members lapse by time alone, for gauges. Cost: O(1) for a change; a walk over the unsettled members
// when a dead one lapses sooner; once a period, the members that are due.
#pragma once

#include "membership/parts/needs.h"
#include "membership/state/absences.h"
#include "membership/state/probe_schedule.h"

#include <queue>

namespace quorumor {

class Standing {
 public:
  // The counts that a member is part of; taken before a change.
  struct Part {
    bool counted = false, met_live = false, heard_live = false, unanswering = false, gone = false, dead = false;
  };
  static Part part_of(const Member& member) noexcept;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, UsesSecretRng, UsesTable, ReadsContacts, UsesPolicy, UsesLive,
                                UsesUnanswering, UsesCensus, UsesSnapshot>;

  explicit Standing(const Needs& needs) : s_(needs) {}

  // The member's state has changed; `before` is what it was part of.
  void on_state(Member& member, const Part& before);
  void meet(Member& member);
  void hear(Member& member);  // it is met, and counts for the census
  void set_copied(Member& member, bool copied);
  // This node's own probe of the member failed.
  void on_failed_probe(Member& member);
  void on_period();
  // For a cluster that starts already formed: the member is Alive, in the table and counted in `live`.
  void adopt(Member& member);
  ProbeSchedule& schedule() noexcept { return schedule_; }
  // Once, when the table holds the stored member list.
  void restore(std::size_t n, const StoredAbsences& stored);
  void forget_absences() {
    absences_ = {};
    tell_live();
  }
  StoredAbsences stored_absences() const { return absences_.save(s_.now, met_live_ - (met_live_ > 0 ? 1 : 0)); }
  const Absences& absences() const noexcept { return absences_; }

 private:
  struct Due {
    Instant at;
    NodeId id;
    std::uint64_t number;  // of its insertion: a member that was erased and came back has another
    friend bool operator<(const Due& a, const Due& b) { return a.at > b.at; }  // earliest on top
  };
  void adjust(Member& member, const Part& before);
  void plan(Member& member, Instant at);
  void lapse(Member& member);
  void lapse_if_due(Member& member);
  void make_room();
  bool has_left_first_hand(const Member& member) const noexcept;
  void tell_live();
  void tell_census();

  Needs s_;
  ProbeSchedule schedule_;
  Absences absences_;
  Instant store_at_;              // when the time that absences have left is written next
  std::priority_queue<Due> due_;  // at most one of a member
  std::size_t met_live_ = 1;      // Alive or Suspect, and met; this node included
  std::size_t heard_live_ = 1;    // of those, heard
  std::size_t gone_ = 0;          // Dead or Unreachable, and ranked
  std::size_t dead_ = 0;          // of those, Dead
};

}  // namespace quorumor
