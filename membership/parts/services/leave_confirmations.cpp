#include "membership/parts/services/leave_confirmations.h"

#include <algorithm>

namespace quorumor {

void LeaveConfirmations::on_asked(const Member& peer, Instant now) {
  if (!peer.core) return;
  const Question question{peer.id(), peer.core->core.at.generation, now};
  const auto earlier = std::ranges::find(questions_, peer.id(), &Question::peer);
  if (earlier == questions_.end()) {
    questions_.push_back(question);
  } else if (earlier->process != question.process) {
    *earlier = question;
  }
}

void LeaveConfirmations::on_confirmed(const NodeId& peer, Instant exchange_began) noexcept {
  const auto question = std::ranges::find(questions_, peer, &Question::peer);
  if (question != questions_.end() && exchange_began >= question->first_asked_at) question->is_confirmed = true;
}

void LeaveConfirmations::withdraw(const NodeId& peer) noexcept {
  std::erase_if(questions_, [&peer](const Question& question) { return question.peer == peer; });
}

std::size_t LeaveConfirmations::count(const MemberTable& table) const noexcept {
  const auto counts = [&table](const Question& question) {
    const Member* const peer = question.is_confirmed ? table.find(question.peer) : nullptr;
    return is_staying(peer) && peer->core && peer->core->core.at.generation == question.process;
  };
  return static_cast<std::size_t>(std::ranges::count_if(questions_, counts));
}

}  // namespace quorumor
