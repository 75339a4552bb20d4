// The base of the checkers of decisions by quorum. A decision must meet two quorums: the least that the node may have
// (least_quorum.h), and the one that the node itself states. Of the latter, the weakest in the call counts:
//  * Witnesses count under each epoch of the ring, with that epoch's threshold, until the epoch is retired.
//  * A checker sees a node only after the call, and that call may have raised the threshold after the decision: by
//    meeting a member, or by giving up an epoch.
#pragma once

#include "sim/check/checker.h"
#include "sim/check/least_quorum.h"

#include <map>

namespace quorumor::sim {

// The committee that an epoch's own parameters give among so many members.
inline Committee committee_of(const Keyring::Entry& entry, std::size_t members) {
  const ClusterParameters& p = entry.announcement.announcement.parameters;
  const DrawnBy by = p.path_attacker ? DrawnBy::path_attacker : DrawnBy::chance;
  return committee_for(members, p.beta_ppm, p.epsilon_exponent, by);
}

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
    for (const Keyring::Entry& entry : state.ring.drawing()) out = weaker(out, committee_of(entry, newest.basis));
    return out;
  }

  struct Seen {
    Committee last, before{};
    std::optional<Instant> raised_at{};
  };
  std::map<World::Index, Seen> seen_;
};

class QuorumChecker : public Checker {
 public:
  void on_phase(const Stage& stage, Phase) override { on_second(stage); }
  void on_second(const Stage& stage) override {
    stated_.note_all(stage);
    least_.on_second(stage);
  }
  void on_delivery(const Stage& stage, World::Index from, World::Index to, Bytes) override {
    least_.on_delivery(stage, from, to);
  }
  void on_delivered(const Stage& stage, World::Index from, World::Index to, Bytes) override {
    least_.on_delivered(stage, from, to);
  }

 protected:
  // Call this for each event of an honest node.
  void note_event(const Stage& stage, const Recorded& r) {
    in_call_ = stated_.weakest(look_into(stage.world, r.node), r.node);
    least_.on_event(stage, r);
  }
  // What the decision that this event tells must meet.
  Committee required(const Stage& stage, const Recorded& r) {
    const Committee least = least_.quorum(stage, r.node);
    return {in_call_.observers, std::max(in_call_.threshold, least.threshold),
            std::max(in_call_.tolerated, least.tolerated)};
  }
  // The least n that the node may have used for that decision.
  std::size_t least_members(const Stage& stage, const Recorded& r) { return least_.members(stage, r.node); }

 private:
  QuorumInCall stated_;
  LeastQuorum least_;
  Committee in_call_;
};

}  // namespace quorumor::sim
