// Limits a TCP stream's rate so that it keeps only a short queue at its bottleneck, as TCP Vegas does. Linux's default
// congestion control fills any queue, and probes, votes and lease rounds would wait in it for seconds.
//
// A stream's own bytes in the queue are those in flight, less those that the path holds at its shortest round trip. The
// limit is the delivery rate, plus what brings those bytes to the target within kSettleTime. A stream gets its first
// limit only when it exceeds the target, so slow start and fast links are not affected. While the round trip shows no
// queue, the rate may double, so a limit from a passing delay ends soon. The kernel keeps a limit until it is set
// again, so it is lifted once the stream has had no bulk data or no queue for kQuietTime. Pure.
#pragma once

#include "base/time.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace quorumor {

struct TcpSample {
  std::uint64_t in_flight = 0, unsent = 0;  // bytes
  std::uint64_t acked = 0;                  // bytes, since the connection began
  bool is_app_limited = false;              // the sender lacked data, so the path may be faster
  Duration round_trip{}, round_trip_min{};
};

// A moving average of the acknowledged bytes. The kernel's own delivery rate is that of single acks: behind a token
// bucket it can be a hundred times too high for seconds, or far too low.
class DeliveryRate {
 public:
  // In bytes a second; 0: not known.
  std::uint64_t on_sample(Instant now, const TcpSample& tcp) noexcept {
    const auto last = std::exchange(last_, Point{now, tcp.acked, tcp.in_flight});
    if (!last || now <= last->at || tcp.acked < last->acked) return static_cast<std::uint64_t>(rate_);
    const std::chrono::duration<double> elapsed = now - last->at;
    const double latest = static_cast<double>(tcp.acked - last->acked) / elapsed.count();
    // A link that was idle for part of the interval may be faster.
    if (latest > rate_ || (last->in_flight > 0 && tcp.in_flight > 0)) {
      const double weight = elapsed / std::max<Duration>(kMemory, 2 * tcp.round_trip_min);
      rate_ += (latest - rate_) * (rate_ == 0 ? 1 : std::min(weight, 1.0));
    }
    return static_cast<std::uint64_t>(rate_);
  }

 private:
  static constexpr Duration kMemory = 150ms;
  struct Point {
    Instant at;
    std::uint64_t acked = 0, in_flight = 0;
  };
  std::optional<Point> last_;
  double rate_ = 0;
};

class DelayPacing {
 public:
  static constexpr Duration kInterval = 50ms;  // between samples, while a stream has bulk data
  static constexpr Duration kQueueTime = 100ms, kSettleTime = 500ms, kQuietTime = 1s;
  static constexpr std::uint64_t kQueueBytesMin = 8192;
  // Bytes a second. After each segment, the kernel waits for its length / limit, even if the limit rises meanwhile.
  static constexpr std::uint64_t kLimitMin = 4096;
  static constexpr std::uint64_t kNoLimit = UINT64_MAX;

  // While this is true, the caller must go on sampling, also if the stream is idle.
  bool has_limit() const noexcept { return limit_ != 0; }

  // The new limit in bytes a second, if it changes. `rate` is from DeliveryRate.
  std::optional<std::uint64_t> on_sample(const TcpSample& tcp, std::uint64_t rate) noexcept {
    const bool has_queue = tcp.round_trip >= tcp.round_trip_min + kQueueTime / 4;
    const bool is_quiet = !has_queue || tcp.in_flight + tcp.unsent < kQueueBytesMin;
    quiet_for_ = has_limit() && is_quiet ? quiet_for_ + kInterval : Duration{};
    if (quiet_for_ >= kQuietTime) {
      limit_ = 0;
      return kNoLimit;
    }
    if (rate == 0 || tcp.in_flight + tcp.unsent == 0) return std::nullopt;
    const std::uint64_t queued = tcp.in_flight - std::min(tcp.in_flight, bytes_in(tcp.round_trip_min, rate));
    const std::uint64_t target = std::max(kQueueBytesMin, bytes_in(kQueueTime, rate));
    const bool is_long = queued > target && tcp.round_trip > tcp.round_trip_min + kQueueTime / 2;
    if (limit_ == 0 && !is_long) return std::nullopt;
    const std::uint64_t correction = (std::max(queued, target) - std::min(queued, target)) * (1s / kSettleTime);
    if (is_long) return set_limit(rate - std::min(correction, rate * 3 / 4));
    // Without a queue, a low rate only shows a lack of data, or the limit itself.
    std::uint64_t raised = queued < target ? rate + correction : rate;
    if (!has_queue) raised = std::max(raised, 2 * rate);
    return set_limit(tcp.is_app_limited || queued < target / 2 ? std::max(limit_, raised) : raised);
  }

 private:
  std::uint64_t set_limit(std::uint64_t limit) noexcept { return limit_ = std::max(limit, kLimitMin); }
  static std::uint64_t bytes_in(Duration time, std::uint64_t rate) noexcept {
    return rate / 1000 * static_cast<std::uint64_t>(time / 1ms);
  }

  std::uint64_t limit_ = 0;
  Duration quiet_for_{};
};

// Empty if the kernel is older than Linux 4.9.
std::optional<TcpSample> sample_tcp(int socket) noexcept;
void limit_tcp_rate(int socket, std::uint64_t bytes_per_second) noexcept;

}  // namespace quorumor
