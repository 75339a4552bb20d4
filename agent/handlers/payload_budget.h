// Limits the bytes of large requests that wait for handlers, or that a running handler has got. The journal limits
// events and messages (event_journal.h).
//
// A payload counts once, however many handlers share it, until the last of them is done with it. If a new payload does
// not fit, it is refused: a payload that waits is never evicted. Small payloads do not count, so large ones cannot
// crowd them out. The length of the queues limits those.
#pragma once

#include "agent/handlers/sender_shares.h"
#include "base/payload.h"
#include "wire/limits.h"

#include <mutex>

namespace quorumor {

class PayloadBudget {
 public:
  static constexpr std::size_t kBytesMost = 8 * limits::kLargePayload;

  bool has_room(const NodeId& sender, const Payload& payload) const {
    const std::lock_guard lock{used_->mutex};
    return !counts(payload) || used_->shares.has_room(sender, payload->size());
  }
  // Returns a pointer to the same string. The bytes count for as long as a copy of that pointer lives, on any thread.
  Payload charge(const NodeId& sender, const Payload& payload) {
    if (!counts(payload)) return payload;
    const std::lock_guard charging{used_->mutex};
    used_->shares.add(sender, payload->size());
    return {payload.get(), [used = used_, sender, payload](const std::string* text) {
              const std::lock_guard lock{used->mutex};
              used->shares.remove(sender, text->size());
            }};
  }

 private:
  struct Used {
    std::mutex mutex;
    SenderShares shares{kBytesMost};
  };

  static bool counts(const Payload& payload) noexcept { return bytes_of(payload).size() > limits::kEventPayload; }

  std::shared_ptr<Used> used_ = std::make_shared<Used>();
};

}  // namespace quorumor
