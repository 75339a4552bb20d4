// Decides from response times how many chunks to request of one peer, and how long to wait for one. Pure.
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
