#include "membership/load/congestion.h"

#include <algorithm>
#include <utility>

namespace quorumor {

void Congestion::on_timely_ack(Instant asked_at) noexcept {
  late_acks_.clear();
  delay_ = {};
  timely_at_ = std::max(asked_at, timely_at_.value_or(asked_at));
}

void Congestion::on_late_ack(LateAck ack, std::size_t members) {
  // If a later ping was answered in time, this node's queue has not held the ack. A liar may have held it back.
  if (!timely_at_ || ack.asked_at < *timely_at_) return;
  if (const auto earlier = std::ranges::find(late_acks_, ack.member, &LateAck::member); earlier != late_acks_.end()) {
    ack.is_cycle = ack.is_cycle || earlier->is_cycle;
    late_acks_.erase(earlier);
  }
  if (late_acks_.size() == kLateAcksMax) late_acks_.erase(late_acks_.begin());
  late_acks_.push_back(ack);
  const auto has_enough = [&](bool LateAck::*flag) {
    return static_cast<std::size_t>(std::ranges::count_if(late_acks_, flag)) >= kSlowMembers;
  };
  if (!has_enough(&LateAck::is_cycle) && late_acks_.size() < std::max(kSlowMembers, members / 3 + 1)) return;
  const auto last = late_acks_.end() - std::ptrdiff_t{kSlowMembers};
  delay_ = std::ranges::min_element(last, late_acks_.end(), {}, &LateAck::round_trip)->round_trip;
  const Instant now = ack.asked_at + ack.round_trip;
  if (now >= *timely_at_ + memory_) return;
  seen_at_ = now;
  if (has_enough(&LateAck::was_prompt)) confirmed_at_ = now;
}

void Congestion::on_first_hand_ack(const LateAck& ack, std::size_t members) {
  if (ack.round_trip >= span_) return;  // a relay may have kept it from an outage that is over
  const Instant now = ack.asked_at + ack.round_trip;
  std::erase_if(first_hand_acks_, [&](const LateAck& earlier) {
    return earlier.member == ack.member || earlier.asked_at + earlier.round_trip + span_ <= now;
  });
  if (first_hand_acks_.size() == kLateAcksMax) first_hand_acks_.erase(first_hand_acks_.begin());
  first_hand_acks_.push_back(ack);
  if (first_hand_acks_.size() < std::max(kSlowMembers, members / 3 + 1)) return;
  // Each ack counts once, so that a liar cannot renew the sign with those of honest members.
  const std::vector<LateAck> acks = std::exchange(first_hand_acks_, {});
  if (now >= widespread_until_)
    hold_ = now < widespread_until_ + memory_ ? std::clamp(2 * hold_, span_, memory_) : span_;
  widespread_until_ = now + hold_;
  widespread_delay_ = std::ranges::min(acks, {}, &LateAck::round_trip).round_trip;
  seen_at_ = now;
}

Duration Congestion::delay(Instant now) const noexcept {
  const Duration own = timely_at_ && now < *timely_at_ + memory_ ? delay_ : Duration::zero();
  return now < widespread_until_ ? std::max(own, widespread_delay_) : own;
}

}  // namespace quorumor
