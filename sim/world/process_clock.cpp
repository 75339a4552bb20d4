#include "sim/world/process_clock.h"

#include <array>

namespace quorumor::sim {
namespace {

constexpr std::int64_t kExactRatePpm = 1'000'000;
constexpr Duration kUptimeMax = 100 * 365 * 24h;  // a later deadline never comes, and could overflow

}  // namespace

ProcessClock ProcessClock::draw(Instant started_at, std::uint32_t drift_ppm_max, Rng& rng) {
  const auto up_to = [&rng](std::int64_t most) {
    return static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(most) + 1));
  };
  constexpr std::array<Duration, 4> kOriginRanges{1ms, 50ms, 1min, 400 * 24h};
  const Duration range = kOriginRanges[rng.below(kOriginRanges.size())];
  const Instant origin{1us + Duration{up_to(range.count())}};
  const std::int64_t limit = drift_ppm_max;
  const std::array drifts_ppm{-limit, limit, up_to(2 * limit) - limit};
  return {started_at, origin, drifts_ppm[rng.below(drifts_ppm.size())]};
}

// Both conversions scale the quotient and the remainder separately, because the plain product overflows in hours.
Instant ProcessClock::reading_at(Instant world_time) const noexcept {
  const Duration passed = world_time - started_at_;
  const std::int64_t rate = kExactRatePpm + drift_ppm_;
  return origin_ + passed / kExactRatePpm * rate + passed % kExactRatePpm * rate / kExactRatePpm;
}

// Rounds up, so that a timer never fires before its deadline.
Duration ProcessClock::world_duration_of(Duration counted) const noexcept {
  if (!drifts()) return counted;
  const std::int64_t rate = kExactRatePpm + drift_ppm_;
  return counted / rate * kExactRatePpm + (counted % rate * kExactRatePpm + Duration{rate - 1}) / rate;
}

Instant ProcessClock::world_time_of(Instant reading) const noexcept {
  if (reading < origin_) return Instant{};
  return reading - origin_ > kUptimeMax ? Instant::max() : started_at_ + world_duration_of(reading - origin_);
}

}  // namespace quorumor::sim
