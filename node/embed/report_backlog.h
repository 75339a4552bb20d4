// The reports that wait for the callbacks of a node that is not polled. Those callbacks run on the protocol's thread,
// so a node that ran all of them at once would miss its probes. The host (host.h) decides when they run.
#pragma once

#include "base/fair_queue.h"
#include "node/embed/queued_data.h"

namespace quorumor {

class ReportBacklog {
 public:
  // Beyond these limits, the host runs callbacks at once, because a node that is not polled drops nothing. Calls,
  // events and messages do not count: their services limit them.
  static constexpr std::size_t kReportsMax = 16'384;
  static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

  struct Waiting {
    Report report;
    WallTime at{};
    std::shared_ptr<QueuedData> source{};  // null unless it is a member's data
  };

  void push(Waiting waiting);
  std::optional<Waiting> pop();  // empty if nothing can start
  std::vector<Waiting> take_withdrawn_calls();

  bool empty() const noexcept { return queue_.empty(); }
  bool has_ordered() const noexcept { return !queue_.ordered().empty(); }
  bool is_overfull() const noexcept { return reports_ > kReportsMax || bytes_ > kBytesMax; }

 private:
  FairQueue<NodeId, Waiting> queue_;
  std::size_t reports_ = 0, bytes_ = 0;
};

}  // namespace quorumor
