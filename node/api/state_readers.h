// The readers of GET /v1/state. A reader gets the keys that it has selected, and a watcher then gets each change. Both
// happen on the loop's thread, and the core reports a change in the call that makes it, so no change falls in between.
#pragma once

#include "membership/parts/application_data.h"
#include "node/api/line_queue.h"

#include <memory>
#include <string>
#include <vector>

namespace quorumor {

struct StateSelection {
  std::string member{};  // a name or an id; empty: all
  std::string prefix{};
  bool is_watch = false;
};

class StateReaders {
 public:
  static constexpr std::size_t kBacklog = std::size_t{16} << 20;  // bytes of changes that may wait for a watcher

  // `current`: NodeCore::states of the selection. A watch ends when the caller drops the queue.
  std::shared_ptr<LineQueue> open(const StateSelection& selection, const std::vector<StateView>& current);
  void on_event(const Event& event);

 private:
  struct Watcher {
    StateSelection selection;
    std::weak_ptr<LineQueue> lines;
  };
  std::vector<Watcher> watchers_;  // at most one for each connection, and those that have ended since the last `open`
};

}  // namespace quorumor
