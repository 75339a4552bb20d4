// Counts the datagrams of the present and the previous window, so of the last five to ten minutes. With totals since
// the start, one burst of losses would fail `quorumor check` for days, and months without losses would hide a new one.
#pragma once

#include "base/time.h"

#include <cstdint>
#include <utility>

namespace quorumor {

struct DatagramCounts {
  std::uint64_t received = 0, lost = 0;  // `lost`: dropped by the kernel
};

class RecentDatagrams {
 public:
  static constexpr Duration kWindow = 5min;

  bool is_due(Instant now) const noexcept { return now >= window_ends_; }
  void begin_window(Instant now, const DatagramCounts& totals) noexcept {
    before_previous_ = std::exchange(before_present_, totals);
    window_ends_ = now + kWindow;
  }
  DatagramCounts recent_part_of(const DatagramCounts& totals) const noexcept {
    return {totals.received - before_previous_.received, totals.lost - before_previous_.lost};
  }

 private:
  DatagramCounts before_previous_, before_present_;  // the totals when these two windows began
  Instant window_ends_;
};

}  // namespace quorumor
