#include "membership/paths/relay_bandwidth.h"

#include <algorithm>
#include <utility>

namespace quorumor {

bool RelayBandwidth::adapt(Instant now, std::optional<Instant> congested_at, std::uint64_t carried) noexcept {
  const Duration passed = now - adapted_at_;
  if (passed < period_) return false;
  const auto milliseconds = static_cast<std::uint64_t>(std::max<Duration::rep>(passed / 1ms, 1));
  const std::uint64_t rate = (carried - std::exchange(carried_, carried)) * 1000 / milliseconds;
  rate_ = passed < 2 * period_ ? (rate_ + rate) / 2 : rate;  // after a pause, the earlier rate says nothing
  const std::size_t before = value_;
  if (congested_at <= now - kCalmPeriods * period_) {
    value_ = most_;
  } else if (congested_at > adapted_at_ && rate_ >= 2 * kBandwidthMin) {
    const auto half = static_cast<std::size_t>(std::min<std::uint64_t>(value_, rate_) / 2);
    value_ = std::min(most_, std::max(half, kBandwidthMin));
  } else {
    for (auto periods = passed / period_; periods > 0 && value_ < most_; --periods)
      value_ = std::min(most_, value_ + value_ / kGrowthDivisor);
  }
  adapted_at_ = now;
  return value_ != before;
}

}  // namespace quorumor
