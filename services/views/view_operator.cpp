// What operators ask of the service of agreed views, and what it tells them. views.h defines the terms.
#include "base/text.h"
#include "crypto/identity/evidence_chain.h"
#include "membership/state/self_claim.h"
#include "services/views/view_objects.h"
#include "services/views/view_reasons.h"
#include "services/views/view_roles.h"
#include "services/views/views.h"

#include <algorithm>

namespace quorumor {
namespace {

// Working views remove an evicted voter within a few probe periods.
constexpr int kRemovalPeriodsMax = 60;

// A voter that the view should have lost long ago, or nullptr. It shows every member that the views have stalled,
// whatever that voter did to them before its eviction.
const ViewVoter* find_overdue_voter(const AgreedView& view, const Needs<ReadsClock, ReadsConfig, ReadsTable>& node) {
  const auto found = std::ranges::find_if(view.voters, [&node](const ViewVoter& voter) {
    const Member* const member = node.table.find(voter.id);
    return member != nullptr && member->state == MemberState::evicted &&
           node.now >= member->state_since + kRemovalPeriodsMax * node.config.probe_interval;
  });
  return found != view.voters.end() ? &*found : nullptr;
}

}  // namespace

ViewStatus Views::status() const {
  ViewStatus out{.self = s_.id(), .is_on = is_on(), .view = view(), .reason = trouble()};
  out.is_forked = log_.is_orphaned() || forks_.has_fork();
  out.is_ready = is_ready_ || !is_on();
  out.is_relieved = is_relieved();
  if (!view()) return out;
  out.is_member = view()->find(out.self) != nullptr;
  out.is_voter = view()->voter_index(out.self).has_value();
  out.voters_reachable = voters_reachable();
  out.told = reported_view_;
  out.is_confirmed = reported_view_ != nullptr;
  out.in_touch = is_confirmed() && out.voters_reachable >= view()->quorum();
  return out;
}

bool Views::is_reachable(const ViewVoter& voter) const {
  return !log_.is_orphaned() && evidence_.is_reachable(voter) && !able_.is_unable(voter.id);
}

std::size_t Views::voters_reachable() const {
  if (!view()) return 0;
  const auto is_counted = [this](const ViewVoter& voter) { return is_reachable(voter); };
  return static_cast<std::size_t>(std::ranges::count_if(view()->voters, is_counted));
}

std::string Views::name_of(const ViewVoter& voter) const {
  if (const ViewMember* const entry = view()->find(voter.id)) return entry->name;
  const Member* const member = s_.table.find(voter.id);
  return member != nullptr ? std::string(member->credential->credential.name) : to_hex(voter.id);
}

// The names of the first few voters that cannot be reached or cannot vote, for a message.
std::string Views::missing_voters() const {
  constexpr std::size_t kNamesMax = 5;
  std::vector<std::string> names;
  for (const ViewVoter& voter : view()->voters) {
    if (is_reachable(voter)) continue;
    names.push_back(name_of(voter) + (evidence_.is_reachable(voter) ? " [runs, but cannot vote]" : ""));
  }
  std::ranges::sort(names);
  if (names.size() > kNamesMax) names[kNamesMax] = "...";
  names.resize(std::min(names.size(), kNamesMax + 1));
  return comma_list(names);
}

std::string Views::abstention_advice() const {
  std::vector<std::string> awaited;
  for (const ViewVoter& voter : view()->voters) {
    if (abstention_.is_awaited(voter.id)) awaited.push_back(name_of(voter));
  }
  std::ranges::sort(awaited);
  return "this node's files are a copy, as after a restore, so it does not vote until the other voters have "
         "confirmed " +
         to_string(view()->number) + "; bring voters back (" + comma_list(awaited) +
         "), or if they are lost for good, " + kRestartViews +
         "; if the files were only moved, stop this node and remove `" + std::string(kVoteStampName) +
         "` from its directory";
}

std::string Views::trouble() const {
  if (!is_on()) {
    return s_.joined ? "this cluster has no agreed views; switch them on with `quorumor authority start-views --from "
                       "EXPORT --authority DIR --out FILE`"
                     : "this node has no view, because it has not joined a cluster yet";
  }
  if (!view()) {
    const bool is_named = s_.ring.newest() != nullptr && poll_.voting() == Voting::named;
    return std::string("this node has no view yet; ") + (is_named ? "check that the voters run" : "try again shortly") +
           ", and if no member has a view, " + kRestartViews;
  }
  if (log_.is_orphaned()) {
    return std::string(kOrphanedReason) + ", and this node's views are of the one whose keys lost; " + kRestartViews;
  }
  if (out_of_touch_since_ && poll_.has_newer_answer()) {
    return "members hold newer views than " + to_string(view()->number) +
           ", which this node cannot verify yet; bring voters back (" + missing_voters() +
           "), or if other nodes have a quorum, stop this one and remove the file `views` from its directory";
  }
  if (abstains() && !is_disk_failing()) return abstention_advice();
  if (const std::size_t reachable = voters_reachable(); reachable < view()->quorum()) {
    return "views have stopped at " + to_string(view()->number) + ": this node reaches " + std::to_string(reachable) +
           " of " + std::to_string(view()->voters.size()) + " voters, and a change needs " +
           std::to_string(view()->quorum()) + "; " +
           (is_disk_failing() ? "free some space on this node's disk, and " : "") + "bring voters back (" +
           missing_voters() + "), or if they are lost for good, " + kRestartViews;
  }
  if (forks_.has_fork()) return forks_.alarm();
  if (!is_confirmed()) {
    return "too few voters have confirmed that " + to_string(view()->number) + " is the newest view; try again shortly";
  }
  if (is_disk_failing())
    return "this node cannot write its views or votes to disk, so it does not vote; free some space";
  // With f = 0, one vote for the last round takes the other voters there, and no round follows it.
  if (voter_ && voter_->state().round == agreement::kLastRound) {
    return "views have stopped at " + to_string(view()->number) +
           ": a lying voter has skipped to the last round; revoke that voter, and " + kRestartViews;
  }
  if (const ViewVoter* const overdue = find_overdue_voter(*view(), s_)) {
    return "views have stopped at " + to_string(view()->number) + ": the evicted member " + name_of(*overdue) +
           " is still a voter; if other members report this too, " + kRestartViews;
  }
  return "";
}

// True if this node can go for good without leaving a vote behind. Where everybody votes, a leave ends the vote anyway.
bool Views::is_relieved() const { return !view() || view()->voting != Voting::named || leave_.is_relieved(); }

Fallible<void> Views::retire(bool is_forced, Ticket ticket) {
  BOOST_OUTCOME_TRYV(give_up_vote(is_forced));
  retirement_ = ticket;
  return success();
}

// Runs at the end of the call. The answer says whether the retirement is complete; if not, the caller asks again.
void Views::answer_retirement() {
  if (retirement_ == kNoTicket) return;
  s_.out.push(OperationNews{std::exchange(retirement_, kNoTicket), api::VoteRetirement{is_relieved()}});
}

// Begins a named voter's retirement. Unless forced, it refuses if the present or the remaining voters lack a quorum.
Fallible<void> Views::give_up_vote(bool is_forced) {
  if (s_.silent || s_.leaving)
    return fail(ErrorCode::closed, "this node is about to end; start it again, and then retire it");
  if (!view()) return is_on() && !is_forced ? Fallible<void>(fail(trouble() + ", or give --force")) : success();
  if (view()->voting != Voting::named || leave_.is_going()) return success();
  if (!is_forced && view()->voter_index(s_.id())) {
    const auto stays = [this](const ViewVoter& voter) {
      return voter.id != s_.id() && is_reachable(voter) && holds_vote(*s_.table.find(voter.id)) &&
             s_.table.find(voter.id)->is_live();
    };
    const auto staying = static_cast<std::size_t>(std::ranges::count_if(view()->voters, stays));
    const std::size_t remaining = view()->voters.size() - 1;
    const std::size_t needed = named_quorum(remaining, view()->beta_ppm);
    if (staying < needed || voters_reachable() < view()->quorum()) {
      return fail("the views would stop: " + std::to_string(staying) + " of the " + std::to_string(remaining) +
                  " other voters can vote, and they would need " + std::to_string(needed) +
                  "; start or add a voter first, or give --force");
    }
  }
  leave_.retire();
  self_claim_.retire();  // announces the retirement in this node's claim
  has_news_ = true;
  return success();
}

// The log, with what a reader outside the cluster needs: this node's confirmation, and the signers' credentials.
ByteVector Views::export_chain() const {
  if (!view()) return {};
  ViewChain chain = log_.chain();
  chain.confirmations = {{s_.id(), ViewStatement::confirming(*view()).sign(s_.identity, s_.cluster)}};
  chain.endorsements = evidence_chain(s_.authorities);  // the records of the term and of its standby authorities
  std::set<NodeId> signers{s_.id()};
  ViewPtr before = chain.first;
  for (const ViewStep& step : chain.steps) {
    for (const VoterSignature& precommit : step.precommits) {
      if (precommit.voter < before->voters.size()) signers.insert(before->voters[precommit.voter].id);
    }
    before = apply_change(*before, *decode_view_change(step.change));
  }
  for (const NodeId& id : signers) {
    if (const Member* const member = s_.table.find(id)) chain.credentials.push_back(member->credential->record);
  }
  return encode_view_chain(chain);
}

Fallible<void> Views::take_order(Bytes encoded) {
  const auto order = open_view_order(encoded, s_.authorities);
  if (!order) return fail("this is not an order for views that this cluster's authority has signed");
  if (s_.silent || s_.leaving)
    return fail(ErrorCode::closed, "this node is about to end; give the order to another member");
  if (!s_.joined)
    return fail(ErrorCode::not_joined, "this node has not joined a cluster yet; give the order to a member");
  has_news_ = true;
  const std::uint32_t era = order->view->number.era;
  if (!view() || view()->number.era < era) {
    is_write_urgent_ = true;
    adopt_order(*order, /*is_current=*/true);
    return success();
  }
  if (view()->number.era > era || !(log_.order().empty() || equal(log_.order(), encoded))) {
    return fail("this order begins era " + std::to_string(era) + ", and this node already holds view " +
                to_string(view()->number) + "; " + kRestartViews);
  }
  // The operator has repeated the order of the present era, perhaps because some members have missed it.
  notify_random_members();
  if (file_.is_failing())
    return fail(ErrorCode::disk, "the order is not on disk; free some space, and give the order again");
  return success();
}

}  // namespace quorumor
