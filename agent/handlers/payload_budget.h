// Limits the bytes of large payloads that wait for handlers, or that a running handler has got.
//
// A payload counts once, however many handlers share it, until the last of them is done with it. If a new payload does
// not fit, it is refused: a payload that waits is never evicted. Small payloads do not count, so large ones cannot
// crowd them out. The length of the queues limits those.
//
// A sender may use half of what the other senders leave free, so one member cannot crowd out the rest.
#pragma once

#include "base/payload.h"
#include "crypto/identity/cluster.h"
#include "wire/limits.h"

#include <map>
#include <mutex>

namespace quorumor {

class PayloadBudget {
 public:
  static constexpr std::size_t kBytesMost = 8 * limits::kLargePayload;

  bool has_room(const NodeId& sender, const Payload& payload, std::size_t times = 1) const {
    if (!counts(payload)) return true;
    const std::lock_guard lock{used_->mutex};
    const auto found = used_->by_sender.find(sender);
    const std::size_t own = found == used_->by_sender.end() ? 0 : found->second;
    return 2 * (own + times * payload->size()) + (used_->total - own) <= kBytesMost;
  }
  // Returns a pointer to the same string. The bytes count for as long as a copy of that pointer lives, on any thread.
  Payload charge(const NodeId& sender, const Payload& payload) {
    if (!counts(payload)) return payload;
    used_->add(sender, payload->size());
    return {payload.get(),
            [used = used_, sender, payload](const std::string* text) { used->remove(sender, text->size()); }};
  }

 private:
  struct Used {
    void add(const NodeId& sender, std::size_t bytes) {
      const std::lock_guard lock{mutex};
      by_sender[sender] += bytes;
      total += bytes;
    }
    void remove(const NodeId& sender, std::size_t bytes) {
      const std::lock_guard lock{mutex};
      total -= bytes;
      if ((by_sender[sender] -= bytes) == 0) by_sender.erase(sender);
    }

    std::mutex mutex;
    std::size_t total = 0;
    std::map<NodeId, std::size_t> by_sender;
  };

  static bool counts(const Payload& payload) noexcept { return bytes_of(payload).size() > limits::kEventPayload; }

  std::shared_ptr<Used> used_ = std::make_shared<Used>();
};

}  // namespace quorumor
