#include "services/views/view_poll.h"

#include "base/backoff.h"
#include "defense/quorum/committee.h"
#include "membership/parts/services/cluster_features.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr unsigned kBatchesPerDoubling = 4;

}  // namespace

Voting ViewPoll::voting() const noexcept {
  if (ordered_view_ || view_) return (ordered_view_ ? ordered_view_ : view_)->voting;
  return has_all(cluster_features(s_), kVoters) ? Voting::named : Voting::everybody;
}

std::uint32_t ViewPoll::beta_ppm() const noexcept {
  const std::uint32_t of_era = ordered_view_ ? ordered_view_->beta_ppm : view_ ? view_->beta_ppm : 0;
  const std::uint32_t of_minimum = s_.minimum.value().beta_ppm;
  return std::max({of_era, of_minimum, s_.ring.newest()->announcement.announcement.parameters.beta_ppm});
}

bool ViewPoll::may_witness(const Member& member) const { return voting() == Voting::everybody || holds_vote(member); }

// True if the rule "every possible witness has answered" waits for this member. A crash or a partition does not excuse
// a voter, or one liar could speak for all of them.
bool ViewPoll::must_answer(const Member& member) const {
  if (&member == s_.self || !may_witness(member)) return false;
  if (voting() == Voting::named) return true;
  if (member.state == MemberState::left || member.state == MemberState::evicted) return false;
  if (view_ && view_->lists(s_.id()) && view_->voter_index(member.id())) return true;
  return member.state != MemberState::dead && !member.lapsed && member.core;
}

// This is B. Liars could hide members from a new node, so it follows from the largest known size of the cluster.
std::size_t ViewPoll::liars_assumed() const {
  // The signer of an epoch may lie, so its census is capped at the largest possible cluster.
  const std::size_t census = std::min(s_.ring.newest()->announcement.announcement.census, Census::kMost);
  // `basis` is the cluster size for which the death quorum is computed. It survives a restart.
  const std::size_t members = std::max({s_.live, s_.policy->basis(), census});
  if (voting() == Voting::everybody) return std::max(tolerated_liars(members, beta_ppm()), view_ ? view_->liars : 0);
  const auto is_counted = [](const Member* member) { return holds_vote(*member); };
  return tolerated_liars(static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_counted)), beta_ppm());
}

// True if the member has signed the first epoch, and the rule that trusts the founder applies to this node.
bool ViewPoll::is_founder(const Member& member) const {
  const Keyring::Entry* const first = s_.ring.find(Epoch{1});
  return !view_ && voting() == Voting::everybody && first != nullptr && member.is_live() &&
         first->announcement.announcement.signer == member.id();
}

void ViewPoll::on_reply(const Member& member, const ViewNumber& held, const ViewMessage::Reply& reply) {
  if (reply.ticket != kPollTicket || !count_at_) return;
  // An order ends all earlier eras.
  const std::uint32_t era = ordered_view_ ? ordered_view_->number.era : view_ ? view_->number.era : 1;
  answers_[member.id()] = held.era >= era ? Answer{held, reply.digest} : Answer{};
}

void ViewPoll::on_adopted() {
  answers_.clear();
  wants_batch_ = false;
  batches_ = 0;
  count_at_.reset();
}

bool ViewPoll::have_all_answered() const {
  const auto is_missing = [this](const Member* member) {
    return !answers_.contains(member->id()) && must_answer(*member);
  };
  return std::ranges::none_of(s_.table.all(), is_missing);
}

bool ViewPoll::has_newer_answer() const {
  return std::ranges::any_of(answers_, [this](const auto& entry) {
    return view_ && entry.second.number > view_->number && may_witness(*s_.table.find(entry.first));
  });
}

// True if more than f voters of this node's own view have given this answer.
bool ViewPoll::is_held_by_own_voters(const Answer& answer) const {
  const auto holds = [&](const auto& entry) { return entry.second == answer && view_->voter_index(entry.first); };
  const auto is_witness = [this](const ViewVoter& voter) {
    const Member* const member = s_.table.find(voter.id);
    return member != nullptr && may_witness(*member);
  };
  // Named voters that have lost their role still run, but are no witnesses. If no quorum is left, the rule is waived.
  if (static_cast<std::size_t>(std::ranges::count_if(view_->voters, is_witness)) < view_->quorum()) return true;
  return static_cast<std::size_t>(std::ranges::count_if(answers_, holds)) > view_->tolerated;
}

std::size_t ViewPoll::unanswered_voters() const {
  const auto is_awaited = [this](const Member* member) {
    return member != s_.self && member->counts() && !member->is_failed() && holds_vote(*member) &&
           !answers_.contains(member->id());
  };
  return static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_awaited));
}

// The view that this node may take by the rules in the header, if any. Of several, it is the one with the most holders.
std::optional<ViewPoll::Answer> ViewPoll::find_witnessed_view(bool in_touch) {
  std::map<Answer, std::size_t> holders;
  std::size_t without_view = 1, with_view = 0;  // the 1 is this node
  for (const auto& [id, answer] : answers_) {
    if (!may_witness(*s_.table.find(id))) continue;
    ++(answer.number.era == 0 ? without_view : with_view);
    if (answer.number.era != 0) ++holders[answer];
  }
  std::optional<Answer> best;
  for (const auto& [answer, count] : holders) {
    if (view_ && (answer.number <= view_->number || (in_touch && !is_held_by_own_voters(answer)))) continue;
    if (!best || count >= holders[*best]) best = answer;
  }
  if (!best) return std::nullopt;
  const std::size_t count = holders[*best];
  const std::size_t possible_dissenters = voting() == Voting::named ? with_view - count + unanswered_voters() : 0;
  had_few_holders_ = count <= std::max(liars_assumed(), possible_dissenters);
  if (!had_few_holders_ || (holders.size() == 1 && have_all_answered())) return best;
  // The founder's view needs a majority of the answers, this node included, that name it or no view.
  for (const auto& [id, answer] : answers_) {
    if (answer.number.era != 1 || !is_founder(*s_.table.find(id))) continue;
    const std::size_t support = holders[answer] + without_view;
    if (support > 2 * tolerated_liars(s_.live, beta_ppm()) && 2 * support > answers_.size() + 1) return answer;
  }
  return std::nullopt;
}

// Goes round the table from a random member. The first batch is a sample. Later ones add the members that have named
// a view, which may be an old answer by now, and those that have not answered.
void ViewPoll::ask_batch() {
  const std::vector<Member*>& all = s_.table.all();
  // Among 3 B + 1 members, B + 1 honest ones answer even if B lie and B more are silent. Three more are a margin.
  const std::size_t sample_size = std::min(kAskedMax, 3 * liars_assumed() + 4);
  const auto first = static_cast<std::size_t>(s_.public_rng.below(all.size()));
  std::vector<NodeId> asked;
  std::size_t sampled = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Member& member = *all[(first + i) % all.size()];
    if (&member == s_.self || !may_witness(member)) continue;
    const bool is_present = (member.is_live() && !member.is_failed()) || is_lingering(s_, member);
    const auto answer = answers_.find(member.id());
    const bool is_own_voter = view_ && view_->voter_index(member.id());
    const bool needs_asking =
        answer == answers_.end() ? must_answer(member) || is_own_voter : answer->second.number.era != 0;
    if (!is_present && answer != answers_.end() && !must_answer(member)) {
      answers_.erase(answer);
    } else if (is_founder(member) || (is_present && sampled++ < sample_size) ||
               (batches_ > 0 && needs_asking && asked.size() < kAskedMax)) {
      asked.push_back(member.id());
    }
  }
  outbox_.send(asked, ViewMessage::Check{kPollTicket});
}

std::optional<Instant> ViewPoll::advance(bool in_touch) {
  if (s_.ring.newest() == nullptr) return std::nullopt;
  const Duration timeout = view_timeout(s_.config);
  // Answers are counted a timeout after the question, so that liars gain nothing by answering first.
  if (count_at_ && s_.now >= *count_at_) {
    count_at_.reset();
    if (const auto found = find_witnessed_view(in_touch)) {
      for (const auto& [id, answer] : answers_) {
        if (answer == *found) fetcher_.offer(id, {Parcel::Kind::view, found->number, /*round=*/0, found->digest});
      }
    }
  }
  if (count_at_ || !wants_batch_) return count_at_;
  const auto pauses = Backoff::doubling(2 * timeout, kDoublingsMax);
  const Instant ask_at = asked_at_ + Backoff::after(batches_ / kBatchesPerDoubling).pause(pauses);
  if (batches_ > 0 && s_.now < ask_at) return ask_at;
  wants_batch_ = false;
  ask_batch();
  ++batches_;
  asked_at_ = s_.now;
  count_at_ = s_.now + timeout;
  return count_at_;
}

}  // namespace quorumor
