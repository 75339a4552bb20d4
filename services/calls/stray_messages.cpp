#include "services/calls/stray_messages.h"

#include "services/calls/call_writer.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr std::size_t kMessagesOfAnswerMax = limits::kLargePayload / kCallPieceMax;
constexpr Duration kStrayMessagePause = 50ms;

}  // namespace

void StrayMessages::expect_late_answer(const NodeId& from) {
  std::size_t& exempt = senders_[from].exempt;
  exempt = std::min(exempt + kMessagesOfAnswerMax, kCallsToMemberMax * kMessagesOfAnswerMax);
}

Reading StrayMessages::on_message(const NodeId& from, Instant now) {
  Sender& sender = senders_[from];
  if (sender.exempt > 0) {
    --sender.exempt;
    return Reading::taken;
  }
  if (sender.rate.take(now, kStrayMessageRate)) return Reading::taken;
  sender.is_paused = true;
  keep_earlier(resume_at_, now + kStrayMessagePause);
  return Reading::paused;
}

void StrayMessages::on_timer(Channels& channels, Instant now) {
  if (!resume_at_ || now < *resume_at_) return;
  resume_at_.reset();
  for (auto& [id, sender] : senders_) {
    if (std::exchange(sender.is_paused, false)) resume_call_channels(channels, id);
  }
}

}  // namespace quorumor
