// Divides a limited amount among senders. A sender may use half of what the other senders leave free, so one member
// cannot crowd out the rest. Not thread-safe.
#pragma once

#include "crypto/identity/cluster.h"

#include <map>

namespace quorumor {

class SenderShares {
 public:
  explicit SenderShares(std::size_t limit) : limit_(limit) {}

  std::size_t used_by(const NodeId& sender) const {
    const auto found = by_sender_.find(sender);
    return found == by_sender_.end() ? 0 : found->second;
  }
  bool has_room(const NodeId& sender, std::size_t amount) const {
    return amount == 0 || total_ + used_by(sender) + 2 * amount <= limit_;
  }
  void add(const NodeId& sender, std::size_t amount) {
    if (amount == 0) return;
    by_sender_[sender] += amount;
    total_ += amount;
  }
  void remove(const NodeId& sender, std::size_t amount) {
    total_ -= amount;
    if ((by_sender_[sender] -= amount) == 0) by_sender_.erase(sender);
  }

 private:
  std::size_t limit_;
  std::size_t total_ = 0;
  std::map<NodeId, std::size_t> by_sender_;
};

}  // namespace quorumor
