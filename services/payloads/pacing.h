// Decides from response times how many chunks to request of one peer and of all, and how long to wait for one. Pure.
#pragma once

#include "base/time.h"

#include <algorithm>
#include <array>

namespace quorumor {

// The number of open requests to one peer. A second request only helps on a link with a long round trip. On a busy
// link it waits in a queue, while another peer could have sent the chunk. So the window grows only while responses are
// nearly as fast as the fastest one (as in TCP Vegas).
class RequestWindow {
 public:
  static constexpr std::size_t kSizeMax = 6;  // their chunks fit in a channel's queue

  std::size_t size() const noexcept { return size_; }
  // Requires: the chunk had the full size.
  void on_response(Duration took) noexcept {
    if (took <= fastest_ + fastest_ / 4) size_ = std::min(size_ + 1, kSizeMax);
    if (took > fastest_ + fastest_ / 2) size_ = std::max<std::size_t>(size_ - 1, 1);
    fastest_ = has_sample_ ? std::min(fastest_, took) : took;
    has_sample_ = true;
  }
  void on_timeout() noexcept { size_ = 1; }

 private:
  std::size_t size_ = 1;
  Duration fastest_{};
  bool has_sample_ = false;
};

// The bytes of one owner's payloads that may be requested of all peers together, so that this node's probes do not wait
// behind them on a slow link. A slow source looks like a slow link, so each owner has its own window, and slows only
// its own payloads.
//
// A response is timely if it takes at most two round trips and kQueueTime. Timely responses double the window in each
// round trip, and a late one shrinks it to what would have been timely. One request is always allowed. Without a recent
// response, one more is allowed in each kQueueTime, so that a silent peer cannot keep the link unmeasured.
class DownlinkWindow {
 public:
  static constexpr Duration kQueueTime = 250ms, kMemory = 5s;

  bool allows(Instant now, std::uint64_t open_bytes) const noexcept {
    return open_bytes == 0 || now >= opens_at() || (now < until_ && open_bytes < size_);
  }
  // When a request is allowed even if no response comes.
  Instant opens_at() const noexcept { return std::max(until_, requested_at_ + kQueueTime); }
  void on_request(Instant now) noexcept { requested_at_ = now; }
  // `open_bytes`: those of all peers just after the request was sent.
  void on_response(Instant now, std::uint64_t bytes, std::uint64_t open_bytes, Duration took,
                   Duration round_trip) noexcept {
    const auto timely_ms = static_cast<std::uint64_t>((2 * round_trip + kQueueTime) / 1ms);
    const auto took_ms = static_cast<std::uint64_t>(took / 1ms);
    if (now >= until_) size_ = 0;
    if (took_ms > timely_ms) {
      size_ = std::min(size_, open_bytes * timely_ms / took_ms);
    } else if (size_ < 2 * open_bytes) {  // a window that was not used proves nothing
      size_ = std::max(size_, open_bytes) + bytes;
    }
    until_ = now + kMemory;
  }

 private:
  std::uint64_t size_ = 0;
  Instant until_, requested_at_;
};

// The time after which a chunk is requested of another peer: a multiple of the upper quartile of the last responses of
// all peers. A slow peer gives few samples, so it cannot raise the timeout while others deliver.
class RequestTimeout {
 public:
  static constexpr Duration kInitial = 1s, kMin = 100ms, kMax = 4s;
  static constexpr int kFactor = 4;

  Duration get() const noexcept { return timeout_; }
  void on_response(Duration took) noexcept {
    samples_[count_++ % samples_.size()] = took;
    auto sorted = samples_;
    const std::size_t held = std::min(count_, samples_.size());
    std::sort(sorted.begin(), sorted.begin() + static_cast<std::ptrdiff_t>(held));
    timeout_ = std::clamp(kFactor * sorted[held * 3 / 4], kMin, kMax);
  }

 private:
  std::array<Duration, 16> samples_{};
  std::size_t count_ = 0;
  Duration timeout_ = kInitial;
};

}  // namespace quorumor
