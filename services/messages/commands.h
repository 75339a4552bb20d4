// The command with which an application that queues messages applies backpressure.
#pragma once

#include "membership/parts/report.h"

#include <functional>

namespace quorumor {

class Services;

// The service asks `has_room` before it delivers and acknowledges a message. After a no, the receipt says `pending`, so
// the sender repeats the message. `has_room` runs inside the core, and must not call it. One call of the core can
// deliver several messages that share a payload, before the application sees any. `count` includes those.
struct LimitMessages {
  using HasRoom = std::function<bool(const Delivery& message, std::size_t count)>;
  HasRoom has_room;

  void apply(const Services& services) const;
};

}  // namespace quorumor
