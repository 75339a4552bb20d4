// The quorum by which a node may have decided in the call that has told an event. A checker sees a node only after the
// call, and that call may have raised the threshold after the decision: by meeting a member, or by taking an epoch.
#pragma once

#include "sim/check/checker.h"

#include <map>

namespace quorumor::sim {

class QuorumInCall {
 public:
  // At the beginning of a phase: a formed cluster has grown without events.
  void note_all(const Stage& stage) {
    for (World::Index i = 0; i < stage.world.size(); ++i) {
      if (stage.world.is_running(i)) seen_[i] = {look_into(stage.world, i).policy->quorum()};
    }
  }

  // The node's quorum before the call or after it, whichever has the lower threshold. Call this for each event of the
  // node: a change counts as a part of the call whose event shows it first.
  QuorumView weakest(const NodeParts& state, World::Index node) {
    const QuorumView now = state.policy->quorum();
    Seen& seen = seen_.try_emplace(node, Seen{now}).first->second;
    if (now.threshold > seen.last.threshold) {
      seen.before = seen.last;
      seen.raised_at = state.now;
    }
    seen.last = now;
    return seen.raised_at == state.now ? seen.before : now;
  }

 private:
  struct Seen {
    QuorumView last, before{};
    std::optional<Instant> raised_at{};
  };
  std::map<World::Index, Seen> seen_;
};

}  // namespace quorumor::sim
