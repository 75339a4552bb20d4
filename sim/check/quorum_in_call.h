// The weakest quorum by which a node may have decided in the call that has told an event:
//  * Witnesses count under each epoch of the ring, with that epoch's threshold, until the epoch is retired.
//  * A checker sees a node only after the call, and that call may have raised the threshold after the decision: by
//    meeting a member, or by giving up an epoch.
#pragma once

#include "defense/quorum/committee.h"
#include "sim/cast/inspect.h"
#include "sim/cast/watcher.h"

#include <map>

namespace quorumor::sim {

class QuorumInCall {
 public:
  // Call this once a second, and when a phase begins. A threshold can rise without an event, and such a rise counts as
  // a part of the node's next call with an event, unless this function has seen the rise before.
  void note_all(const Stage& stage) {
    for (World::Index i = 0; i < stage.world.size(); ++i) {
      if (stage.world.is_running(i)) seen_[i] = {weakest_of_ring(look_into(stage.world, i))};
    }
  }

  // Call this for each event of the node.
  Committee weakest(const NodeParts& state, World::Index node) {
    const Committee now = weakest_of_ring(state);
    Seen& seen = seen_.try_emplace(node, Seen{now}).first->second;
    if (now.threshold > seen.last.threshold || now.tolerated > seen.last.tolerated) {
      seen.before = seen.last;
      seen.raised_at = state.now;
    }
    seen.last = now;
    return seen.raised_at == state.now ? weaker(seen.before, now) : now;
  }

 private:
  static Committee weaker(const Committee& a, const Committee& b) {
    return {std::min(a.observers, b.observers), std::min(a.threshold, b.threshold), std::min(a.tolerated, b.tolerated)};
  }
  static Committee weakest_of_ring(const NodeParts& state) {
    const QuorumView newest = state.policy->quorum();
    Committee out{newest.observers, newest.threshold, newest.tolerated};
    for (const Keyring::Entry& entry : state.ring.drawing()) {
      const ClusterParameters& p = entry.announcement.announcement.parameters;
      const DrawnBy by = p.path_attacker ? DrawnBy::path_attacker : DrawnBy::chance;
      out = weaker(out, committee_for(newest.basis, p.beta_ppm, p.epsilon_exponent, by));
    }
    return out;
  }

  struct Seen {
    Committee last, before{};
    std::optional<Instant> raised_at{};
  };
  std::map<World::Index, Seen> seen_;
};

}  // namespace quorumor::sim
