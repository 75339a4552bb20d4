// The last members from which a frame has arrived. A frame shows that its sender and this node share an epoch's key.
// A member's state and Contact::last_heard do not show that, because a sync refreshes both without any common key.
//
// No allocation. Each call takes one pass over kSendersMax entries.
#pragma once

#include "membership/parts/needs.h"

#include <algorithm>
#include <array>

namespace quorumor {

class RecentSenders {
 public:
  static constexpr std::size_t kSendersMax = 16;
  static constexpr int kRecentPeriods = 16;  // two probe cycles among nine members

  explicit RecentSenders(const Needs<ReadsClock, ReadsConfig>& needs) : s_(needs) {}

  void on_frame(const NodeId& sender) noexcept {
    auto place = std::ranges::find(entries_, id_prefix(sender), &Entry::sender);
    if (place == entries_.end()) place = std::ranges::min_element(entries_, {}, &Entry::until);
    *place = {id_prefix(sender), s_.now + kRecentPeriods * s_.config.probe_interval};
  }

  bool contains(const NodeId& member) const noexcept {
    const auto found = std::ranges::find(entries_, id_prefix(member), &Entry::sender);
    return found != entries_.end() && s_.now < found->until;
  }
  bool is_empty() const noexcept { return s_.now >= std::ranges::max(entries_, {}, &Entry::until).until; }
  // True if further members may have sent frames recently.
  bool is_full() const noexcept { return s_.now < std::ranges::min(entries_, {}, &Entry::until).until; }

 private:
  struct Entry {
    std::uint64_t sender = 0;
    Instant until = Instant::min();
  };

  Needs<ReadsClock, ReadsConfig> s_;
  std::array<Entry, kSendersMax> entries_{};
};

}  // namespace quorumor
