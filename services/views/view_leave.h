// Keeps a node that leaves or retires running until the views no longer need it. To *retire* is to give up the
// vote. views.h defines the other terms.
//
//  * A voter in the view's member list stays while others do, because they need its vote to remove it or to add a
//    successor. Any voter stays while it is part of an undecided change.
//  * Then it stays until more than f voters have the view without it on disk. It may hold the only certificate.
//  * A node that may be about to become a voter stays until a quorum has answered its leave. A voter does not answer
//    while an undecided change adds the node, and supports no such change afterwards.
//
// For the last two, a reply counts only if its voter was asked since the leave began and since the last new view, and
// is not leaving or failed itself. A voter without a quorum in reach does not wait. A leave ends in any case after the
// time that the setting `leave_linger` allows.
#pragma once

#include "membership/parts/services/leave_confirmations.h"
#include "services/views/view_outbox.h"

namespace quorumor {

class ViewLeave {
 public:
  struct Situation {
    bool in_touch = false;     // this node can reach a quorum of the voters
    bool is_deciding = false;  // this node has voted on a change that is still open
  };

  // `view` must outlive this object. All calls but is_going require that it is not null.
  ViewLeave(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox)
      : s_(host), view_(view), outbox_(outbox) {}

  void retire() noexcept { is_retiring_ = true; }
  bool is_going() const noexcept { return s_.leaving || is_retiring_; }
  bool has_begun() const noexcept { return has_begun_; }
  void on_view();
  void on_reply(const Member& sender, const ViewNumber& held, const ViewMessage::Reply& reply);
  // Sends the checks that are due, and returns the time of the next.
  std::optional<Instant> advance(const Situation& situation);

  bool is_needed(const Situation& situation) const;
  // A retiring node has lost its vote, and the others no longer need it.
  bool is_relieved() const;
  void warn_if_still_voter();

 private:
  bool is_listed_voter() const;
  bool lacks_confirmations() const;

  Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsLeaving, UsesOutputs> s_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  bool is_retiring_ = false;
  bool has_begun_ = false;            // `advance` has seen the leave or the retirement
  bool was_voter_ = false;            // is_listed_voter() has been true since then
  Instant ask_at_;                    // when the voters get the next check
  LeaveConfirmations confirmations_;  // of voters that hold a view without this node
};

}  // namespace quorumor
