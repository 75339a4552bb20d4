// Exponential back-off: the pause before a retry grows with each failure, up to a limit.
//
// A `Backoff::Range` is the policy: the first pause, the longest one, and the growth. A `Backoff` is the state, one
// byte: how often the pause has grown. The range is an argument, so it can follow a setting or a measured round trip.
// A caller that wants jitter adds it.
//
// Pure; no allocation; not thread-safe.
#pragma once

#include "base/time.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace quorumor {

class Backoff {
 public:
  enum class Growth : std::uint8_t { doubled, by_half };
  struct Range {
    Duration first;
    Duration longest;  // at most 100 years
    Growth growth = Growth::doubled;
  };
  // The range in which `first` doubles at most `times` times.
  static constexpr Range doubling(Duration first, std::size_t times) noexcept {
    return {first, first * (Duration::rep{1} << times)};
  }

  // The state after this many failures, for a caller that counts them anyway.
  static constexpr Backoff after(std::size_t failures) noexcept {
    Backoff backoff;
    backoff.steps_ = static_cast<std::uint8_t>(std::min(failures, kStepsMax));
    return backoff;
  }

  constexpr Duration pause(const Range& range) const noexcept {
    Duration grown = range.first;
    for (unsigned step = 0; step < steps_ && grown < range.longest; ++step)
      grown += range.growth == Growth::doubled ? grown : grown / 2;
    return std::min(grown, range.longest);
  }
  // Returns the present pause, and lengthens the next one.
  constexpr Duration next(const Range& range) noexcept {
    const Duration present = pause(range);
    grow(range);
    return present;
  }

  constexpr void grow(const Range& range) noexcept {
    if (pause(range) < range.longest && steps_ < kStepsMax) ++steps_;
  }
  // Undoes the last growth.
  constexpr void shrink() noexcept {
    if (steps_ > 0) --steps_;
  }
  constexpr void reset() noexcept { steps_ = 0; }

 private:
  static constexpr std::size_t kStepsMax = 255;

  std::uint8_t steps_ = 0;
};

}  // namespace quorumor
