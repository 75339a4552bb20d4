// Keeps a voter that was restored from a backup from voting twice. views.h defines the terms.
//
// The driver says at the start whether this node's files are a *copy* (node/io/store/votes_stamp.h). The node may then
// have forgotten votes, so it counts as a liar. A view with f > 0 tolerates that. In a view with f = 0, the node
// *abstains*: it casts no vote, agrees to no lease, and tells the members that it cannot vote.
//
//  * The abstention ends once a quorum of the other voters, or all of them, have answered that they hold no newer view.
//    A decision in which this node took part has a voter among them.
//  * Abstaining voters answer too, so voters that were all restored at once release each other.
//  * A voter withholds its answer while it has precommitted a change that the voters can finish without the asker. The
//    asker's forgotten precommit may have decided that change.
//  * An only voter has nobody to ask, and votes after a short pause. Its files count as a copy until it has decided a
//    view, so it abstains if it learns of later views with more voters.
//  * In all other cases the files count as original again once the view is confirmed in the usual way.
//
// Still possible: a second leader if the copy is of a view with one voter and cannot reach the later voters; and lower
// tokens if every voter that knew of a later view is restored.
#pragma once

#include "services/views/view_outbox.h"

#include <algorithm>
#include <set>

namespace quorumor {

// A service option (CoreOptions::service_options).
struct CopiedVotes {
  bool is_copy = false;
};

class Abstention {
 public:
  // `view` must outlive this object.
  Abstention(const ServiceHost& host, const ViewPtr& view, ViewOutbox& outbox)
      : s_(host), view_(view), outbox_(outbox), is_copy_(host.option<CopiedVotes>().is_copy) {}

  bool is_copy() const noexcept { return is_copy_; }
  bool abstains() const { return is_copy_ && is_voter() && view_->tolerated == 0 && view_->voters.size() > 1; }

  // Answers count for one view.
  void on_view() {
    answered_.clear();
    ask();
  }
  void ask() {
    if (!abstains()) return;
    for (const ViewVoter& voter : view_->voters) {
      if (is_awaited(voter.id)) outbox_.send(voter.id, ViewMessage::Check{kCopyTicket});
    }
  }
  // Requires: the member is not on the other side of a fork.
  void on_answer(const Member& member, const ViewNumber& held) {
    const bool confirms = abstains() && held != ViewNumber{} && held <= view_->number;
    if (confirms && view_->voter_index(member.id())) answered_.insert(member.id());
  }
  bool is_awaited(const NodeId& voter) const { return voter != s_.id() && !answered_.contains(voter); }
  // True if the copy may count as original now. `is_confirmed`: the view, in the usual way. Requires: there is a view.
  bool may_end(bool is_confirmed) const {
    if (abstains()) return answered_.size() >= std::min(view_->quorum(), view_->voters.size() - 1);
    return is_copy_ && is_confirmed && !is_only_voter();
  }
  void end() noexcept { is_copy_ = false; }
  // This node's own vote has decided the view after the present one.
  void on_decision() {
    if (is_only_voter()) end();
  }

 private:
  bool is_voter() const { return view_ && view_->voter_index(s_.id()); }
  bool is_only_voter() const { return is_voter() && view_->voters.size() == 1; }

  Needs<ReadsSelf> s_;
  const ViewPtr& view_;
  ViewOutbox& outbox_;
  bool is_copy_;
  std::set<NodeId> answered_;  // voters of the present view
};

}  // namespace quorumor
