// The readers of GET /v1/view?watch=true. Each gets the present view, and then every view that this node installs.
#pragma once

#include "node/core/view_calls.h"
#include "services/operations/line_queue.h"
#include "services/views/chain/ownership.h"

#include <memory>
#include <vector>

namespace quorumor {

class ViewReaders {
 public:
  static constexpr std::size_t kBacklog = std::size_t{16} << 20;  // bytes that may wait for a reader

  // A watch ends when the caller drops the queue.
  std::shared_ptr<LineQueue> open(const NodeCore& core, const Among& among);
  void on_event(const NodeCore& core, const Event& event);

 private:
  struct Watcher {
    Among among;
    std::weak_ptr<LineQueue> lines;
  };
  std::vector<Watcher> watchers_;  // at most one for each connection, and those that have ended since the last `open`
};

}  // namespace quorumor
