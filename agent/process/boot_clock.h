// The clock of a lease. Nobody can set it, and unlike steady_clock it counts the time of a suspend.
#pragma once

#include <chrono>
#include <ctime>

namespace quorumor {

// Time since the machine started. All processes of a time namespace read the same value.
using BootTime = std::chrono::nanoseconds;

inline BootTime boot_time() noexcept {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds{now.tv_sec} + std::chrono::nanoseconds{now.tv_nsec};
}

}  // namespace quorumor
