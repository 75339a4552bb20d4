#include "services/views/view_poll.h"

#include "defense/quorum/committee.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint32_t kPollTicket = 0;  // the checks of voters count from 1
constexpr unsigned kBatchesPerDoubling = 4;

}  // namespace

std::size_t ViewPoll::liars_among(std::size_t members) const {
  return tolerated_liars(members, s_.ring.newest()->announcement.announcement.parameters.beta_ppm);
}

std::size_t ViewPoll::liars_feared() const {
  const std::size_t census = std::min(s_.ring.newest()->announcement.announcement.census, Census::kMost);
  const std::size_t members = std::max({s_.live, s_.policy->basis(), census});
  if (!view_) return liars_among(members);
  return std::max({liars_among(members), view_->liars, tolerated_liars(members, view_->beta_ppm)});
}

bool ViewPoll::is_founder(const Member& member) const {
  if (!member.credential->credential.is_keymaster || !member.is_live()) return false;
  const Keyring::Entry* const first = s_.ring.find(Epoch{1});
  const Member* const founder = first != nullptr ? s_.table.find(first->announcement.announcement.signer) : nullptr;
  return founder == nullptr || founder == s_.self || !founder->is_live() || founder == &member;
}

void ViewPoll::on_reply(const Member& member, const ViewNumber& held, const ViewMessage::Reply& reply) {
  if (reply.ticket == kPollTicket && count_at_) answers_[member.id()] = {held, reply.digest};
}

void ViewPoll::on_adopted() {
  answers_.clear();
  is_wanted_ = false;
  batches_ = 0;
  count_at_.reset();
}

std::optional<ViewPoll::Answer> ViewPoll::confirmed() const {
  std::map<Answer, std::size_t> holders;
  std::size_t without_view = 1;  // this node
  for (const auto& [id, answer] : answers_) ++(answer.number.era == 0 ? without_view : holders[answer]);
  const std::size_t feared = liars_feared();
  for (auto held = holders.rbegin(); held != holders.rend(); ++held) {
    if (held->second > feared) return held->first;
  }
  if (view_) return std::nullopt;
  for (const auto& [id, answer] : answers_) {
    if (answer.number.era != 1 || !is_founder(*s_.table.find(id))) continue;
    const std::size_t support = holders[answer] + without_view;
    if (support > 2 * liars_among(s_.live) && 2 * support > answers_.size() + 1) return answer;
  }
  return std::nullopt;
}

// Goes round the table from a random member.
void ViewPoll::ask_batch() {
  const std::vector<Member*>& all = s_.table.all();
  const std::size_t most = std::min(kAskedMax, 3 * liars_feared() + 4);
  const auto first = static_cast<std::size_t>(s_.public_rng.below(all.size()));
  std::vector<NodeId> asked;
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Member& member = *all[(first + i) % all.size()];
    if (&member == s_.self || !member.is_live() || member.is_failed()) continue;
    if (asked.size() < most || (!view_ && is_founder(member))) asked.push_back(member.id());
  }
  outbox_.send(asked, ViewMessage::Check{kPollTicket});
}

std::optional<Instant> ViewPoll::advance() {
  if (s_.ring.newest() == nullptr) return std::nullopt;
  // Answers are counted a timeout after the question, so that liars gain nothing by answering first.
  if (count_at_ && s_.now >= *count_at_) {
    count_at_.reset();
    if (const auto found = confirmed(); found && (!view_ || view_->number < found->number)) {
      for (const auto& [id, answer] : answers_) {
        if (answer == *found) fetcher_.offer(id, {Parcel::Kind::view, found->number, 0, found->digest});
      }
      ask_at_ = std::max(ask_at_, s_.now + view_timeout(s_.config));
    }
  }
  if (is_wanted_ && !count_at_ && s_.now >= ask_at_) {
    is_wanted_ = false;
    ask_batch();
    count_at_ = s_.now + view_timeout(s_.config);
    ask_at_ = s_.now + 2 * view_timeout(s_.config) * (1 << std::min(batches_++ / kBatchesPerDoubling, kDoublingsMax));
  }
  if (count_at_) return count_at_;
  return is_wanted_ ? std::optional(ask_at_) : std::nullopt;
}

}  // namespace quorumor
