// All watchers of one run, and the world's hooks that inform them. The runner tells the audience what it does, and
// every watcher is told the same, in the order in which the watchers were added. Not thread-safe. While the audience
// exists, it uses the world's listener, tap and delivery hooks alone.
#pragma once

#include "services/events/selection.h"
#include "sim/cast/watcher.h"

#include <string>
#include <vector>

namespace quorumor::sim {

class Audience {
 public:
  // Requires: the stage, and every watcher, outlives the audience.
  explicit Audience(const Stage& stage);
  ~Audience();
  Audience(const Audience&) = delete;
  Audience& operator=(const Audience&) = delete;

  void add(Watcher& watcher) { watchers_.push_back(&watcher); }
  void tell_phase(Phase phase);
  void tell_action(const std::string& what, World::Index node);
  void tell_message(const SentMessage& message);
  void tell_event(const SentEvent& event);
  void tell_far_delivery(const Delivery& event);
  void tell_query(const SentQuery& query);
  void tell_answer(const QueryNews& news);
  // Advances the world, and tells the watchers of each whole virtual second (counted from the stage's beginning).
  void run_for(Duration duration);

 private:
  template <class Tell>
  void each(Tell tell) {
    for (Watcher* watcher : watchers_) tell(*watcher);
  }

  const Stage& stage_;
  std::vector<Watcher*> watchers_;
};

}  // namespace quorumor::sim
