// Finds how much a relay can carry without filling its own uplink, which may be slower than `relay_bandwidth`. A relay
// with a full uplink answers probes late, and so do all members that depend on it.
//
// Each sign of a confirmed congestion (membership/load/congestion.h) sets the bandwidth to half of what the relay was
// carrying. The bandwidth then grows by 1 / kGrowthDivisor in each probe period, and so doubles in 28 periods. It
// returns to the setting after kCalmPeriods without a sign. A relay that carries less than twice kBandwidthMin is not
// the cause of the congestion, and keeps its bandwidth.
//
// An attacker can still: cause a sign when the cycle probes three liars in a row, and so slow relayed transfers.
#pragma once

#include "base/time.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace quorumor {

class RelayBandwidth {
 public:
  static constexpr std::size_t kBandwidthMin = 16 * std::size_t{1024};  // bytes per second
  static constexpr std::size_t kGrowthDivisor = 40;
  static constexpr int kCalmPeriods = 60;

  // `most` is the setting, and `period` the probe interval.
  RelayBandwidth(std::size_t most, Duration period) noexcept : most_(most), value_(most), period_(period) {}

  std::size_t value() const noexcept { return value_; }  // bytes per second
  // Call it before each frame. `carried` is the total of bytes so far. Returns true if the value has changed.
  bool adapt(Instant now, std::optional<Instant> congested_at, std::uint64_t carried) noexcept;

 private:
  std::size_t most_, value_;
  Duration period_;
  Instant adapted_at_;
  std::uint64_t carried_ = 0;  // at `adapted_at_`
  std::uint64_t rate_ = 0;     // bytes per second, smoothed
};

}  // namespace quorumor
