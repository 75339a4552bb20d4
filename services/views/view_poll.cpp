#include "services/views/view_poll.h"

#include "base/backoff.h"
#include "defense/quorum/committee.h"
#include "membership/parts/cluster_features.h"
#include "services/views/view_roles.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr unsigned kBatchesPerDoubling = 4;

}  // namespace

Voting ViewPoll::voting() const noexcept {
  if (ordered_ || view_) return (ordered_ ? ordered_ : view_)->voting;
  return has_all(cluster_features(s_), kVoters) ? Voting::named : Voting::everybody;
}

std::uint32_t ViewPoll::beta_ppm() const noexcept {
  const std::uint32_t of_era = ordered_ ? ordered_->beta_ppm : view_ ? view_->beta_ppm : 0;
  return std::max(of_era, s_.ring.newest()->announcement.announcement.parameters.beta_ppm);
}

bool ViewPoll::may_witness(const Member& member) const { return voting() == Voting::everybody || holds_vote(member); }

// A crash or a cut does not excuse a voter, or one liar could speak for all of them.
bool ViewPoll::must_answer(const Member& member) const {
  if (&member == s_.self || !may_witness(member)) return false;
  if (voting() == Voting::named) return true;
  if (member.state == MemberState::left || member.state == MemberState::evicted) return false;
  if (view_ && view_->lists(s_.id()) && view_->voter_index(member.id())) return true;
  return member.state != MemberState::dead && !member.lapsed && member.core;
}

std::size_t ViewPoll::liars_feared() const {
  const std::size_t census = std::min(s_.ring.newest()->announcement.announcement.census, Census::kMost);
  const std::size_t members = std::max({s_.live, s_.policy->basis(), census});
  if (voting() == Voting::everybody) return std::max(tolerated_liars(members, beta_ppm()), view_ ? view_->liars : 0);
  const auto is_counted = [](const Member* member) { return holds_vote(*member); };
  return tolerated_liars(static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_counted)), beta_ppm());
}

bool ViewPoll::is_founder(const Member& member) const {
  const Keyring::Entry* const first = s_.ring.find(Epoch{1});
  return !view_ && voting() == Voting::everybody && first != nullptr && member.is_live() &&
         first->announcement.announcement.signer == member.id();
}

void ViewPoll::on_reply(const Member& member, const ViewNumber& held, const ViewMessage::Reply& reply) {
  if (reply.ticket != kPollTicket || !count_at_) return;
  // An order ends all earlier eras.
  const std::uint32_t era = ordered_ ? ordered_->number.era : view_ ? view_->number.era : 1;
  answers_[member.id()] = held.era >= era ? Answer{held, reply.digest} : Answer{};
}

void ViewPoll::on_adopted() {
  answers_.clear();
  is_wanted_ = false;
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

bool ViewPoll::has_own_voters(const Answer& answer) const {
  const auto holds = [&](const auto& entry) { return entry.second == answer && view_->voter_index(entry.first); };
  const auto is_witness = [this](const ViewVoter& voter) {
    const Member* const member = s_.table.find(voter.id);
    return member != nullptr && may_witness(*member);
  };
  // Named voters may run on without their role.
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

// Of several views with enough holders, the one with the most.
std::optional<ViewPoll::Answer> ViewPoll::confirmed(bool in_touch) {
  std::map<Answer, std::size_t> holders;
  std::size_t without_view = 1, with_view = 0;  // this node has none
  for (const auto& [id, answer] : answers_) {
    if (!may_witness(*s_.table.find(id))) continue;
    ++(answer.number.era == 0 ? without_view : with_view);
    if (answer.number.era != 0) ++holders[answer];
  }
  std::optional<Answer> best;
  for (const auto& [answer, count] : holders) {
    if (view_ && (answer.number <= view_->number || (in_touch && !has_own_voters(answer)))) continue;
    if (!best || count >= holders[*best]) best = answer;
  }
  if (!best) return std::nullopt;
  const std::size_t count = holders[*best];
  const std::size_t others = voting() == Voting::named ? with_view - count + unanswered_voters() : 0;
  had_few_holders_ = count <= std::max(liars_feared(), others);
  if (!had_few_holders_ || (holders.size() == 1 && have_all_answered())) return best;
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
  const std::size_t sample = std::min(kAskedMax, 3 * liars_feared() + 4);
  const auto first = static_cast<std::size_t>(s_.public_rng.below(all.size()));
  std::vector<NodeId> asked;
  std::size_t sampled = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Member& member = *all[(first + i) % all.size()];
    if (&member == s_.self || !may_witness(member)) continue;
    const bool is_present = (member.is_live() && !member.is_failed()) || is_lingering(s_, member);
    const auto answer = answers_.find(member.id());
    const bool is_own_voter = view_ && view_->voter_index(member.id());
    const bool is_open =
        answer == answers_.end() ? must_answer(member) || is_own_voter : answer->second.number.era != 0;
    if (!is_present && answer != answers_.end() && !must_answer(member)) {
      answers_.erase(answer);
    } else if (is_founder(member) || (is_present && sampled++ < sample) ||
               (batches_ > 0 && is_open && asked.size() < kAskedMax)) {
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
    if (const auto found = confirmed(in_touch)) {
      for (const auto& [id, answer] : answers_) {
        if (answer == *found) fetcher_.offer(id, {Parcel::Kind::view, found->number, 0, found->digest});
      }
    }
  }
  if (count_at_ || !is_wanted_) return count_at_;
  const auto pauses = Backoff::doubling(2 * timeout, kDoublingsMax);
  const Instant ask_at = asked_at_ + Backoff::after(batches_ / kBatchesPerDoubling).pause(pauses);
  if (batches_ > 0 && s_.now < ask_at) return ask_at;
  is_wanted_ = false;
  ask_batch();
  ++batches_;
  asked_at_ = s_.now;
  count_at_ = s_.now + timeout;
  return count_at_;
}

}  // namespace quorumor
