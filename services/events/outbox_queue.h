// The events that wait in the outbox, in order, grouped into the records that will carry them.
//
// A *batch* leaves under one signature. A new event joins the last batch if both may be packed, they have the same TTL,
// and the pack has room. So the queue knows how many signatures and bytes it still needs. Pure; not thread-safe.
#pragma once

#include "base/time.h"
#include "services/events/outbox_file.h"

#include <cstddef>
#include <deque>
#include <set>
#include <string>
#include <vector>

namespace quorumor {

// True if the event's payload travels under a manifest.
bool needs_manifest(const UnsentEvent& event) noexcept;

class OutboxQueue {
 public:
  static constexpr std::size_t kEventsMax = 65'536;

  struct Waiting {
    UnsentEvent event{};
    Instant until{};  // it is given up after this
  };
  struct Batch {
    std::vector<Waiting> events{};
    std::set<std::string, std::less<>> names{};  // of its sections
    std::size_t bytes = 0;                       // an upper bound of its large payload

    std::size_t cost() const noexcept;  // of a share of bytes
  };
  // What the queue needs until it is empty.
  struct Demand {
    std::size_t signatures = 0;
    std::size_t bytes = 0;   // of a share of bytes
    std::size_t memory = 0;  // of payload_memory, for the bodies of packs
  };

  Demand demand_with(const UnsentEvent& event) const;
  void push(Waiting waiting);
  // Both require a queue that is not empty.
  Batch pop();
  // Removes the first batch's events that are given up by `now`, and returns them.
  std::vector<Waiting> pop_expired(Instant now);

  const std::deque<Batch>& batches() const noexcept { return batches_; }
  std::size_t size() const noexcept { return size_; }  // in events
  bool empty() const noexcept { return size_ == 0; }

 private:
  bool joins_last(const UnsentEvent& event) const;
  void count(const Batch& batch, bool is_added) noexcept;

  std::deque<Batch> batches_;
  std::size_t size_ = 0, cost_ = 0, memory_ = 0;
};

}  // namespace quorumor
