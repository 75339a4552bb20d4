#include "services/views/able_voters.h"

#include <algorithm>
#include <utility>

namespace quorumor {

// Good news clears a failure only after a delay, so that a liar cannot switch the quorum off and on with every ping.
void AbleVoters::clear_old_failure(Answer& answer) const {
  if (answer.failing_at && s_.now >= *answer.failing_at + kAnswerPeriods * s_.config.probe_interval) {
    answer.failing_at.reset();
  }
}

bool AbleVoters::on_note(const Member& member, bool is_disk_failing) {
  if (!is_disk_failing && !answers_.contains(member.id())) return false;
  Answer& answer = answers_[member.id()];
  const bool was_failing = answer.failing_at.has_value();
  clear_old_failure(answer);
  if (is_disk_failing) answer.failing_at = s_.now;
  return answer.failing_at.has_value() != was_failing;
}

void AbleVoters::on_reply(const Member& member, bool is_able) {
  Answer& answer = answers_[member.id()];
  if (is_able) {
    clear_old_failure(answer);
    answer = {.able_at = s_.now, .failing_at = answer.failing_at};
    return;
  }
  answer.able_at.reset();
  if (!answer.refusing_since) answer.refusing_since = s_.now;
  answer.has_refused_long = s_.now >= *answer.refusing_since + kAnswerPeriods * s_.config.probe_interval;
}

// A yes counts for one decision only. A no stays, as long as its member is a voter.
void AbleVoters::on_view() {
  to_ask_.clear();
  ask_at_ = {};
  std::erase_if(answers_,
                [this](const auto& entry) { return entry.second.able_at || !view_->voter_index(entry.first); });
}

void AbleVoters::on_period(bool is_stalled) {
  for (const ViewVoter& voter : view_->voters) {
    const auto found = answers_.find(voter.id);
    const bool has_said_no = found != answers_.end() && (found->second.refusing_since || found->second.failing_at);
    if (is_stalled || has_said_no) to_ask_.insert(voter.id);
  }
}

bool AbleVoters::is_unable(const NodeId& id) const {
  if (id == s_.id()) return !is_self_able_;
  const auto found = answers_.find(id);
  return found != answers_.end() && (found->second.failing_at || found->second.has_refused_long);
}

bool AbleVoters::has_said_yes_within(const NodeId& id, Duration age) const {
  const auto found = answers_.find(id);
  return found != answers_.end() && found->second.able_at && s_.now < *found->second.able_at + age;
}

bool AbleVoters::has_answered(const NodeId& id) const {
  if (is_unable(id)) return false;
  if (id == s_.id()) return !s_.leaving;
  const Member* const member = s_.table.find(id);
  if (member == nullptr || member->state == MemberState::left || member->state == MemberState::evicted) return false;
  return has_said_yes_within(id, kAnswerPeriods * s_.config.probe_interval);
}

bool AbleVoters::has_quorum(const AgreedView& next) {
  if (next.voters == view_->voters) return true;
  // An answer from before a voter's leave was for another change, and its member may have crashed before the leave.
  Instant left_at;
  for (const ViewVoter& voter : view_->voters) {
    const Member* const member = s_.table.find(voter.id);
    if (member != nullptr && member->state == MemberState::left && !next.voter_index(voter.id))
      left_at = std::max(left_at, member->state_since);
  }
  for (auto& entry : answers_) {
    if (entry.second.able_at < left_at) entry.second.able_at.reset();
  }
  const auto answered = [this](const ViewVoter& voter) { return has_answered(voter.id); };
  if (static_cast<std::size_t>(std::ranges::count_if(next.voters, answered)) >= next.quorum()) return true;
  for (const ViewVoter& voter : next.voters) {
    if (voter.id != s_.id() && !has_said_yes_within(voter.id, s_.config.probe_interval)) to_ask_.insert(voter.id);
  }
  return false;
}

std::optional<Instant> AbleVoters::advance() {
  if (to_ask_.empty()) return std::nullopt;
  if (s_.now < ask_at_) return ask_at_;
  ask_at_ = s_.now + view_repeat_pause(s_.config, view_->voters.size());
  for (const NodeId& id : std::exchange(to_ask_, {})) {
    if (is_unable(id) || !has_said_yes_within(id, s_.config.probe_interval))
      outbox_.send(id, ViewMessage::Check{kStatusTicket});
  }
  return std::nullopt;
}

}  // namespace quorumor
