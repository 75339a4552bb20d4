// A token bucket, done naively, beside base/gcra.h.
#pragma once

#include "base/time.h"

#include <algorithm>
#include <cstdint>

namespace quorumor::test {

// A bucket of tokens that drips, told naively: a token is `period` drops, and `units` drops come a nanosecond.
class DrippingBucket {
 public:
  DrippingBucket(std::uint32_t units, Duration period, std::uint32_t burst)
      : units_(units), period_(period.count()), burst_(burst), drops_(period_ * burst) {}

  bool take(Instant now, std::uint32_t tokens) {
    if (now > last_) drops_ = std::min<Wide>(period_ * burst_, drops_ + Wide{(now - last_).count()} * units_);
    last_ = now;
    if (drops_ < period_ * tokens) return false;
    drops_ -= period_ * tokens;
    return true;
  }

 private:
  using Wide = __int128;
  Wide units_, period_, burst_, drops_;
  Instant last_;
};

}  // namespace quorumor::test
