// Decides what this voter would change in the view and when, and judges the changes of others (views.h defines the
// terms). A *plan* turns the evidence into the *wanted* change and the time at which it is due. Shortly before then,
// the voters of the resulting view are asked. The part of the change that keeps a quorum is then *ready* to be
// proposed.
//
//  * Failures wait while another member is in doubt, for one suspicion window at most. So members that crash together
//    leave in one view: Rapid's cut (Suresh et al., USENIX ATC 2018, section 4.2).
//  * Joins wait until no further member has arrived for a moment, and kJoinPeriodsMax at most.
//  * Signed departures wait only half a timeout, because a leaving process ends soon.
//  * Once anything is due, the change contains all that is ready.
//  * A change of the voters needs a quorum of the new ones (able_voters.h). If that does not answer, the change leaves
//    out first the new voters that are silent, and then the voters that want to go.
//  * One item that other voters refuse must not block the rest. So after two refused proposals a proposer picks a
//    random part of its items.
//  * An item that was refused twice gets a pause, which doubles with each refusal. Meanwhile this voter does not
//    propose it.
#pragma once

#include "services/views/able_voters.h"
#include "services/views/view_evidence.h"

namespace quorumor {

class ViewPlanner {
 public:
  static constexpr int kJoinPeriodsMax = 20;
  static constexpr std::size_t kQuietPeriodsMax = 3;  // the longest lull in the arrivals that joins wait for
  static constexpr unsigned kPauseDoublingsMax = 6;   // of a refused item's pause
  // A change takes no further additions beyond this size.
  static constexpr std::size_t kAddedBytesMax = std::size_t{512} << 10;

  // `view` must outlive this object. All calls but on_evidence require that it is not null.
  ViewPlanner(const ServiceHost& host, const ViewPtr& view, const ViewEvidence& evidence, AbleVoters& able)
      : s_(host), transitions_(host.transitions), view_(view), evidence_(evidence), able_(able) {}

  void on_view();
  void on_evidence() noexcept { is_stale_ = true; }
  void on_refused(const ViewChange& own);
  // Proposes nothing before then.
  void hold_until(Instant at) noexcept { held_until_ = at; }
  // Plans again if the evidence has changed. Returns when the answers below may change by themselves.
  std::optional<Instant> advance();

  bool is_due() const noexcept { return ready_ && due_ && s_.now >= std::max(*due_, held_until_); }
  bool is_paused() const noexcept { return is_paused_; }  // every wanted item is paused
  const ViewChange& wanted() const noexcept { return wanted_; }
  // `refused`: how many proposals for this view have failed. Empty if there is nothing to change.
  std::optional<ViewChange> propose(unsigned refused);
  // `next`: the view that the change leads to.
  bool accepts(const ViewChange& change, const AgreedView& next);

 private:
  struct Findings {
    bool has_departure = false;  // a wanted removal is a signed departure
    bool has_doubt = false;      // a further member may turn out to have failed
    bool is_emptied = false;     // the view would have no member
    std::size_t candidates = 0;  // live members outside the view, whether or not they can be added yet
  };
  struct Refusals {
    unsigned times = 0;
    Instant paused_until{};
  };
  Findings collect();
  void collect_additions();
  bool drop_paused_items();
  void plan();
  void schedule_removals(const Findings& found);
  void schedule_additions(const Findings& found);
  Instant propose_at() const;
  Instant ask_voters_at() const;
  bool awaits_answers() const;
  bool needs_plan() const;
  std::optional<Instant> next_deadline() const;
  void find_ready();
  void omit_silent_new_voters(ViewChange& change) const;
  void keep_present_voters(ViewChange& change) const;
  ViewChange random_part_of(const ViewChange& change, unsigned refused);
  bool keeps_quorum(const ViewChange& change);
  Digest seed_for(std::size_t added) const;
  bool is_empty(const ViewChange& change) const noexcept;

  Needs<ReadsClock, ReadsConfig, ReadsRing, UsesPublicRng, ReadsAblation> s_;
  const Transitions& transitions_;
  const ViewPtr& view_;
  const ViewEvidence& evidence_;
  AbleVoters& able_;
  ViewChange wanted_;
  std::optional<ViewChange> ready_;     // the part of `wanted_` that may be proposed
  std::optional<Instant> asked_since_;  // when the voters that `wanted_` leads to were first asked
  std::map<Digest, ViewPtr>
      next_view_cache_;                 // the views that the last few changes lead to, which take long to compute
  std::map<NodeId, Refusals> refused_;  // by the member of a wanted item; a new seed has the id zero
  bool is_stale_ = true;                // the evidence has changed since the last plan
  bool is_paused_ = false;
  Instant next_plan_at_;        // the earliest time for the next plan, so that a burst of evidence shares one
  Instant held_until_;          // see `hold_until`
  std::optional<Instant> due_;  // when `wanted_` has waited long enough; empty if nothing is to be proposed
  std::optional<Instant> removals_since_, additions_since_;  // since when `wanted_` has had such items
  std::size_t arrivals_ = 0;                                 // candidates and additions, at the last plan
  Instant last_arrival_at_;                                  // when that number last rose
};

}  // namespace quorumor
