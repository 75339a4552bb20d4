// Decides what this voter would change in the view and when, and judges the changes of others.
//
//  * Failures wait while another member is in doubt, for one suspicion window at most. So members that crash together
//    leave in one view: Rapid's cut (Suresh et al., USENIX ATC 2018, section 4.2).
//  * Joins wait until no further member has arrived for a moment, and kJoinPeriodsMax at most.
//  * Signed departures do not wait, because a leaving process ends soon.
//  * Once anything is due, the change contains all that is ready.
//  * One item that other voters refuse must not block the rest. So after two refused proposals a proposer picks a
//    random part of its items.
#pragma once

#include "services/views/view_evidence.h"

namespace quorumor {

class ViewPlanner {
 public:
  static constexpr int kJoinPeriodsMax = 20;
  static constexpr std::size_t kQuietPeriodsMax = 3;
  static constexpr std::size_t kAddedBytesMax = std::size_t{512} << 10;

  // `view` must outlive this object. All calls but on_evidence require that it is not null.
  ViewPlanner(const ServiceHost& host, const ViewPtr& view, const ViewEvidence& evidence)
      : s_(host), transitions_(host.transitions), view_(view), evidence_(evidence) {}

  void on_view();
  void on_evidence() noexcept { is_stale_ = true; }
  // Proposes nothing before then.
  void hold_until(Instant at) noexcept { held_until_ = at; }
  // Plans again if the evidence has changed. Returns when the answers below may change by themselves.
  std::optional<Instant> advance();

  bool is_due() const noexcept { return due_ && s_.now >= std::max(*due_, held_until_); }
  const ViewChange& wanted() const noexcept { return wanted_; }
  // `refused`: how many proposals for this view have failed. Empty if there is nothing to change.
  std::optional<ViewChange> propose(unsigned refused);
  bool accepts(const ViewChange& change) const;

 private:
  struct Findings {
    bool has_departure = false, has_doubt = false;
    std::size_t candidates = 0;
  };
  Findings collect();
  void plan();
  Digest seed_for(std::size_t added) const;
  bool is_empty(const ViewChange& change) const noexcept;

  Needs<ReadsClock, ReadsConfig, ReadsRing, UsesPublicRng, ReadsAblation> s_;
  const Transitions& transitions_;
  const ViewPtr& view_;
  const ViewEvidence& evidence_;
  ViewChange wanted_;
  bool is_stale_ = true;
  Instant plan_at_, held_until_;
  std::optional<Instant> due_, removals_since_, additions_since_;
  std::size_t arrivals_ = 0;  // candidates and additions, at the last plan
  Instant arrived_at_;
};

}  // namespace quorumor
