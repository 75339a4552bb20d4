// The generic cell rate algorithm (ITU-T I.371, annex A; RFC 2680's token bucket with one number in place of two):
// limits how much of something one member, address or channel may use over time.
//
// A `Rate` allows `units` in each `period`, and at most `burst` of them at once. A `Gcra` is one bucket, 8 bytes: the
// instant until which everything used so far is paid for at the even rate. A use is allowed if that instant, including
// the new use, is at most one burst ahead of now. So any span of length t allows at most burst + t * units / period,
// and after an idle time of burst * period / units the whole burst is available again.
//
// Integer arithmetic: a use costs its share of the period, rounded up to a nanosecond. While the clock stands still,
// nothing is refilled. If the clock goes back, at most one burst is unavailable, for at most the time that one burst
// takes. If the clock jumps ahead, one burst is available, as after any idle time.
//
// An attacker can still: use the whole burst and the whole rate, for ever. So whatever a rate allows must be harmless
// by itself.
//
// Pure; no allocation; not thread-safe.
#pragma once

#include "base/assert.h"
#include "base/time.h"

#include <algorithm>
#include <cstdint>

namespace quorumor {

class Rate {
 public:
  // Requires: all above 0; period <= 1 day; a whole burst is refilled within 100 days. A constant that breaks this does
  // not compile.
  constexpr Rate(std::uint32_t units, Duration period, std::uint32_t burst)
      : units_(units), burst_(burst), period_(static_cast<std::uint64_t>(period.count())) {
    QUORUMOR_ASSERT(units > 0 && burst > 0 && period > 0s && period <= 24h);
    QUORUMOR_ASSERT(burst / units < 100 * 24h / period);
    of_one_ = compute(1);
    of_burst_ = compute(burst);
  }

  constexpr std::uint32_t burst() const noexcept { return burst_; }
  // The time in which `used` units are refilled, rounded up. Requires: used <= burst().
  constexpr Duration time_of(std::uint32_t used) const noexcept {
    return used == 1 ? of_one_ : used == burst_ ? of_burst_ : compute(used);  // divisions take longer than all the rest
  }

 private:
  constexpr Duration compute(std::uint32_t used) const noexcept {
    const std::uint64_t whole = used / units_;
    const std::uint64_t part = used % units_;  // below 2^32, and a day is below 2^47 ns: split to avoid an overflow
    return Duration{static_cast<Duration::rep>(whole * period_ + part_of_period(part))};
  }
  constexpr std::uint64_t part_of_period(std::uint64_t part) const noexcept {
    const std::uint64_t high = period_ / units_, low = period_ % units_;
    return part * high + (part * low + units_ - 1) / units_;
  }
  std::uint32_t units_;
  std::uint32_t burst_;
  std::uint64_t period_;  // ns
  Duration of_one_{}, of_burst_{};
};

class Gcra {
 public:
  // The instant from which `units` may be used at once, if nothing is used before. Requires: units <= rate.burst().
  constexpr Instant ready_at(const Rate& rate, std::uint32_t units = 1) const noexcept {
    return paid_until_ - (rate.time_of(rate.burst()) - rate.time_of(units));
  }
  // True if `units` may be used now; never for more than a burst. Changes nothing.
  constexpr bool allows(Instant now, const Rate& rate, std::uint32_t units = 1) const noexcept {
    if (units > rate.burst()) return false;
    return std::max(paid_until_, now) + rate.time_of(units) <= now + rate.time_of(rate.burst());
  }
  // Uses `units` if they are allowed. A refused use costs nothing.
  constexpr bool take(Instant now, const Rate& rate, std::uint32_t units = 1) noexcept {
    paid_until_ = std::min(paid_until_, now + rate.time_of(rate.burst()));  // less only if the clock went back
    if (!allows(now, rate, units)) return false;
    paid_until_ = std::max(paid_until_, now) + rate.time_of(units);
    return true;
  }

  // How much of a burst is used up: 0 to 1.
  double share(Instant now, const Rate& rate) const noexcept {
    const auto ahead = std::clamp<Duration>(paid_until_ - now, Duration::zero(), rate.time_of(rate.burst()));
    return std::chrono::duration<double>(ahead) / std::chrono::duration<double>(rate.time_of(rate.burst()));
  }

 private:
  Instant paid_until_;
};

static_assert(sizeof(Gcra) == 8);

}  // namespace quorumor
