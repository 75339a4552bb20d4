#include "services/views/view_leave.h"

#include "services/views/view_notices.h"

#include <algorithm>
#include <vector>

namespace quorumor {

// A named voter that only leaves keeps its vote, and is done once it is out of the member list.
bool ViewLeave::is_listed_voter() const {
  return view_->voter_index(s_.id()) && (view_->voting == Voting::everybody || is_retiring_ || view_->find(s_.id()));
}

void ViewLeave::on_view() {
  if (!has_begun()) return;
  was_voter_ = was_voter_ || is_listed_voter();
  confirmations_.on_change();
  ask_at_ = s_.now;
}

void ViewLeave::on_reply(const Member& sender, const ViewNumber& held, const ViewMessage::Reply& reply) {
  if (reply.ticket != kLeaveTicket || !has_begun() || is_listed_voter() || !view_->voter_index(sender.id())) return;
  // A later view may list this node, unless one has removed it already.
  if (was_voter_ ? held >= view_->number && reply.is_on_disk : held == view_->number)
    confirmations_.on_confirmed(sender.id());
}

// A former voter needs f + 1 confirmations, so that one is honest. A node that may still be added needs a quorum.
bool ViewLeave::lacks_confirmations() const {
  const auto is_other_staying = [this](const ViewVoter& voter) {
    return voter.id != s_.id() && is_staying(s_.table.find(voter.id));
  };
  const auto staying = static_cast<std::size_t>(std::ranges::count_if(view_->voters, is_other_staying));
  if (was_voter_) return confirmations_.count(s_.table) < std::min(staying, view_->tolerated + 1);
  const bool may_be_added =
      !view_->lists(s_.id()) && ViewMember::of(s_.self->credential->whole()).may_vote(view_->voting);
  return may_be_added && confirmations_.count(s_.table) < view_->quorum();
}

bool ViewLeave::is_needed(const Situation& situation) const {
  if (!is_going()) return false;
  if (situation.in_touch && situation.is_deciding) return true;
  // Voters that are out of reach may return at any moment, and complete a change that adds this node.
  if (!is_listed_voter()) return lacks_confirmations();
  const auto is_other_staying = [this](const Member* member) { return member != s_.self && is_staying(member); };
  return situation.in_touch && std::ranges::any_of(s_.table.all(), is_other_staying);
}

bool ViewLeave::is_relieved() const {
  return is_retiring_ && has_begun() && !is_listed_voter() && !lacks_confirmations();
}

// Named voters keep their vote by design.
void ViewLeave::warn_if_still_voter() {
  if (view_->voting == Voting::named || s_.table.size() == 1) return;
  if (!is_listed_voter() && (was_voter_ || !lacks_confirmations())) return;
  const char* const what = is_listed_voter()
                               ? "this node could not hand over its vote, and is still a voter of view "
                               : "no quorum has answered this node's leave, so it may get a vote after view ";
  s_.event(kViewAlarm, *s_.self,
           what + to_string(view_->number) + "; the views may need it, so start it again with its directory");
}

// The checks carry this node's signed leave to the voters that lack it, and the replies show who has the view without
// it. Another leaver's reply does not count, and many leavers that keep asking each other would fill a slow link.
std::optional<Instant> ViewLeave::advance(const Situation& situation) {
  if (!is_going()) return std::nullopt;
  const bool is_first = !has_begun();
  if (is_first) {
    has_begun_ = true;
    on_view();
  }
  if (!is_needed(situation) && !(is_first && view_->voting == Voting::named)) return std::nullopt;
  if (s_.now >= ask_at_) {
    ask_at_ = s_.now + view_timeout(s_.config);
    std::vector<NodeId> asked;
    for (const ViewVoter& voter : view_->voters) {
      const Member* const member = s_.table.find(voter.id);
      if (member == nullptr || (!is_first && member->core && member->core->core.leaving)) continue;
      confirmations_.on_asked(*member, s_.now);
      asked.push_back(voter.id);
    }
    outbox_.send(asked, ViewMessage::Check{kLeaveTicket});
  }
  return ask_at_;
}

}  // namespace quorumor
