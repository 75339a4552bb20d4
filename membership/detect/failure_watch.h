// Decides first-hand that a member has failed, so that applications can stop using it. A death needs a quorum, a census
// and syncs, any of which can be missing for an hour; this judgement needs only this node's own probes.
//
// A *miss* is a probe without an answer. The *sweep* probes members that are not watched yet, to find crashes that
// nobody reports. A *recall* is a ping to a failed member. A *check* is any probe that this class begins.
//
// Rules (W is the shortest suspicion window):
//  * A member has failed when kMisses probes of any kind got no answer over 2 W, one of them also by stream, and no
//    frame came from the member meanwhile. If no stream is free for 6 W, the datagrams alone decide.
//  * This node probes a member once per W after a missed probe, and while the member stays Suspect or Unreachable.
//  * A miss that no relay answered, or a second miss of a stable member that nobody accuses, buys kSweepEach probes of
//    the members unheard for longest. So the sweep grows while probes keep failing. If no relay answers such a probe
//    either, or this process was paused, gossip about crashes may be lost, and the sweep covers kSweepWide members.
//  * The probe cycle stalls on silent members, for up to 8 periods each. While it gets fewer than one answer in two
//    periods, this node makes up the difference with probes of the members unheard for longest. So neither earlier
//    crashes nor local health keep it from finding the next crash. Answers of members with a newer key do not count,
//    because this node cannot use the accusations that they gossip.
//  * These sweeps include a member whose addresses have not arrived within 4 W. Each of its probes is a miss.
//  * A newer claim of a failed member causes a probe, at most once in 2 W. Only a frame clears the flag.
//  * When a failed member answers, this node pings up to kRecalls other failed members: a partition may have healed.
//
// These probes accuse nobody, change no state and are not slowed by local health. So a node that is cut off marks all
// others as failed, and harms nobody when it returns. With the defense off every member may accuse, and only dead
// members are failed.
//
// An attacker can still: make a member fail at this node by blocking all paths between the two, or by flooding either.
// Bound: one entry per member; kProbesPerPeriod probes and kRecalls pings per period. In triage
// (membership/load/triage.h) these probes have a smaller budget, and also serve as verifications.
#pragma once

#include "membership/detect/probes.h"
#include "membership/state/transitions.h"

#include <algorithm>
#include <map>
#include <vector>

namespace quorumor {

class FailureWatch {
 public:
  static constexpr unsigned kMisses = 3;
  static constexpr std::size_t kProbesPerPeriod = 32;  // as many as may dial at once with the default streams_max
  static constexpr std::size_t kSweepEach = 4;
  static constexpr std::size_t kSweepWide = 64;
  static constexpr std::size_t kRecalls = 32;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSampler, UsesTable,
                                ReadsContacts, UsesPolicy, ReadsServices>;

  FailureWatch(const Needs& needs, Probes& probes, Transitions& transitions)
      : s_(needs), probes_(probes), transitions_(transitions) {}

  // A probe of the member got no answer.
  void on_missed(Member& member, const ProbeResult& result);
  void on_cycle_answered() noexcept { cycle_credit_ = std::min(cycle_credit_ + 2, kCycleCreditMax); }
  // Starts probing the member, unless that is under way.
  void watch(const Member& member);
  // True if no frame of the member has arrived within W.
  bool is_unheard(const Member& member) const;
  void on_period();
  void on_erase(const Member& member) { watched_.erase(member.number); }
  // This process was paused. Its misses may be its own fault, so every watch starts again.
  void on_gap();

 private:
  static constexpr unsigned kCycleCreditMax = 8;  // periods; a few misses in a row are no stall
  struct Watched {
    NodeId id{};
    Generation generation;
    Instant since;  // the first miss, or the start of the watch; a later frame ends the watch
    Instant probe_at;
    unsigned misses = 0;
    // True once a probe has missed by stream too, or where no stream probe applies.
    bool by_stream = false;
  };
  Watched& entry_of(const Member& member);
  bool is_current(const Watched& watched, const Member& member) const;
  bool is_address_overdue(const Member& member) const;
  void count_miss(Watched& watched, Member& member);
  bool may_probe() const;
  bool is_death_near(const Member& member) const;
  void probe(Watched& watched, Member& member);
  void widen_sweep();
  void sweep();
  void recall();

  Needs s_;
  Probes& probes_;
  Transitions& transitions_;
  std::map<std::uint64_t, Watched> watched_;  // by Member::number
  Instant period_at_;                         // when the last period began
  std::size_t probes_begun_ = 0;              // in this period
  unsigned cycle_credit_ = kCycleCreditMax;   // an answered cycle probe adds two, and each period uses one
  std::uint64_t next_turn_ = 0;               // the least Member::number that a check may go to in triage
  std::size_t sweep_left_ = 0;
  // Unused probes of the sweep expire at `sweep_until_`. The next wide sweep may begin at `widen_at_`.
  Instant sweep_until_, widen_at_;
  std::uint64_t recoveries_seen_ = 0;
  PerMember<Instant> recall_at_{s_.table};
  std::vector<Member*> unheard_;  // scratch
};

}  // namespace quorumor
