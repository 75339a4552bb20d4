#include "services/views/view_poll.h"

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
  std::size_t witnesses = std::max({s_.live, s_.policy->basis(), census});
  if (voting() == Voting::named) {
    const auto is_counted = [](const Member* member) { return holds_vote(*member); };
    witnesses = static_cast<std::size_t>(std::ranges::count_if(s_.table.all(), is_counted));
  }
  return std::max(tolerated_liars(witnesses, beta_ppm()), view_ ? view_->liars : 0);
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

std::optional<ViewPoll::Answer> ViewPoll::confirmed(bool is_sure) const {
  std::map<Answer, std::size_t> holders;
  std::size_t without_view = 1;  // this node
  for (const auto& [id, answer] : answers_) {
    if (may_witness(*s_.table.find(id))) ++(answer.number.era == 0 ? without_view : holders[answer]);
  }
  const std::size_t feared = liars_feared();
  for (auto held = holders.rbegin(); held != holders.rend(); ++held) {
    if (held->second > feared) return held->first;
  }
  if (holders.size() == 1 && !is_sure && have_all_answered()) return holders.begin()->first;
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
    const bool is_open = answer == answers_.end() ? must_answer(member) : answer->second.number.era != 0;
    if (!is_present && answer != answers_.end() && !must_answer(member)) {
      answers_.erase(answer);
    } else if (is_founder(member) || (is_present && sampled++ < sample) ||
               (batches_ > 0 && is_open && asked.size() < kAskedMax)) {
      asked.push_back(member.id());
    }
  }
  outbox_.send(asked, ViewMessage::Check{kPollTicket});
}

std::optional<Instant> ViewPoll::advance(bool is_sure) {
  if (s_.ring.newest() == nullptr) return std::nullopt;
  const Duration timeout = view_timeout(s_.config);
  // Answers are counted a timeout after the question, so that liars gain nothing by answering first.
  if (count_at_ && s_.now >= *count_at_) {
    count_at_.reset();
    if (const auto found = confirmed(is_sure); found && (!view_ || view_->number < found->number)) {
      for (const auto& [id, answer] : answers_) {
        if (answer == *found) fetcher_.offer(id, {Parcel::Kind::view, found->number, 0, found->digest});
      }
    }
  }
  if (count_at_ || !is_wanted_) return count_at_;
  const unsigned doublings = std::min(batches_ / kBatchesPerDoubling, kDoublingsMax);
  const Instant ask_at = asked_at_ + 2 * timeout * (1 << doublings);
  if (batches_ > 0 && s_.now < ask_at) return ask_at;
  is_wanted_ = false;
  ask_batch();
  ++batches_;
  asked_at_ = s_.now;
  count_at_ = s_.now + timeout;
  return count_at_;
}

}  // namespace quorumor
