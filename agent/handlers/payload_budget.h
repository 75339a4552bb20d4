// Limits the bytes of large payloads that wait for handlers, or that a running handler has got.
//
// A payload counts once, however many handlers share it, until the last of them is done with it. If a new payload does
// not fit, it is refused: a payload that waits is never evicted. Small payloads do not count, so large ones cannot
// crowd them out. The length of the queues limits those.
#pragma once

#include "base/payload.h"
#include "wire/limits.h"

#include <atomic>

namespace quorumor {

class PayloadBudget {
 public:
  static constexpr std::size_t kBytesMost = 8 * limits::kLargePayload;

  bool has_room(const Payload& payload) const noexcept {
    return !counts(payload) || *used_ + payload->size() <= kBytesMost;
  }
  // Returns a pointer to the same string. The bytes count for as long as a copy of that pointer lives, on any thread.
  Payload charge(const Payload& payload) {
    if (!counts(payload)) return payload;
    *used_ += payload->size();
    return {payload.get(), [used = used_, payload](const std::string* text) { *used -= text->size(); }};
  }

 private:
  static bool counts(const Payload& payload) noexcept { return bytes_of(payload).size() > limits::kEventPayload; }

  std::shared_ptr<std::atomic<std::size_t>> used_ = std::make_shared<std::atomic<std::size_t>>(0);
};

}  // namespace quorumor
