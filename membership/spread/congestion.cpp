#include "membership/spread/congestion.h"

#include <algorithm>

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
  if (delay(now) == Duration::zero()) return;
  seen_at_ = now;
  if (has_enough(&LateAck::was_prompt)) confirmed_at_ = now;
}

Duration Congestion::delay(Instant now) const noexcept {
  return timely_at_ && now < *timely_at_ + memory_ ? delay_ : Duration::zero();
}

}  // namespace quorumor
