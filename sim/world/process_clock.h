// The monotonic clock of one simulated process. It has its own origin, and runs at a constant rate.
//
// A *reading* is an instant on this clock. Every instant that a core takes or holds is a reading, and all other
// instants in the simulator are *world time*. Both have the type `Instant`, so convert one before you compare them.
#pragma once

#include "base/rng.h"
#include "base/time.h"

#include <cstdint>

namespace quorumor::sim {

// The lease assumes that no clock is faster or slower than this (docs/protocol/views.md).
inline constexpr std::uint32_t kDriftPpmMax = 90'000;

class ProcessClock {
 public:
  ProcessClock() = default;  // shows world time
  // Reads `origin` at the world time `started_at`. A positive drift makes it fast.
  ProcessClock(Instant started_at, Instant origin, std::int64_t drift_ppm) noexcept
      : started_at_(started_at), origin_(origin), drift_ppm_(drift_ppm) {}
  // Most origins are near zero, as the daemon's are, and most drifts are at one of the two limits.
  static ProcessClock draw(Instant started_at, std::uint32_t drift_ppm_max, Rng& rng);

  Instant origin() const noexcept { return origin_; }
  bool drifts() const noexcept { return drift_ppm_ != 0; }
  Instant reading_at(Instant world_time) const noexcept;
  // The first world time with this reading or a later one. A reading before the origin, such as a core's "never",
  // gives Instant{}.
  Instant world_time_of(Instant reading) const noexcept;
  // The world time that passes while this clock counts `counted`.
  Duration world_duration_of(Duration counted) const noexcept;

 private:
  Instant started_at_, origin_;
  std::int64_t drift_ppm_ = 0;
};

}  // namespace quorumor::sim
