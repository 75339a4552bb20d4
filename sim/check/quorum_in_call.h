// The base of the checkers of decisions by quorum. A decision must meet two quorums: the least that the node may have
// (least_quorum.h), and the one that the node itself states. Of the latter, the weakest in the call counts:
//  * Witnesses count under each epoch of the ring, with that epoch's threshold, until the epoch is retired.
//  * A checker sees a node only after the call, and that call may have raised the threshold after the decision: by
//    meeting a member, or by giving up an epoch.
//
// A slow program gets a quorum event long after its node has decided it. The quorums are those of the deciding call.
#pragma once

#include "sim/check/checker.h"
#include "sim/check/least_quorum.h"

#include <map>
#include <utility>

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
  void on_call(const Stage& stage, World::Index node) override {
    if (stage.scenario.slow_program && node == Scenario::kSlowMember) note_decisions(stage, node);
  }

 protected:
  // Call this for each event of an honest node.
  void note_event(const Stage& stage, const Recorded& r) {
    in_call_ = stated_.weakest(look_into(stage.world, r.node), r.node);
    least_.on_event(stage, r);
  }
  // What the decision that this event tells must meet.
  Committee required(const Stage& stage, const Recorded& r) { return demand_for(stage, r).quorum; }
  // The least n that the node may have used for that decision.
  std::size_t least_members(const Stage& stage, const Recorded& r) { return demand_for(stage, r).members; }

 private:
  struct Demand {
    Committee quorum;
    std::size_t members = 0;
  };

  Demand demand_now(const Stage& stage, World::Index node, const Committee& stated) {
    const Committee least = least_.quorum(stage, node);
    return {{stated.observers, std::max(stated.threshold, least.threshold),
             std::max(stated.tolerated, least.tolerated)},
            least_.members(stage, node)};
  }

  Demand demand_for(const Stage& stage, const Recorded& r) {
    if (r.node == Scenario::kSlowMember && r.event.kind == Event::Kind::user_event) {
      const auto found = decided_.find({r.event.id, {r.delivery.generation, r.delivery.sequence}});
      if (found != decided_.end()) return found->second;
    }
    return demand_now(stage, r.node, in_call_);
  }

  void note_decisions(const Stage& stage, World::Index node) {
    if (std::exchange(slow_boot_, stage.world.boot(node)) != stage.world.boot(node)) {
      decided_.clear();
      last_agreed_ = {};
    }
    const Events& events = CoreAccess::impl(stage.world.peek(node)).events;
    EventSnapshot record;
    events.quorum.save(record, /*all=*/true);
    if (record.agreed.empty() || std::exchange(last_agreed_, record.agreed.back()) == record.agreed.back()) return;
    const Demand demand = demand_now(stage, node, stated_.weakest(look_into(stage.world, node), node));
    for (World::Index i = 0; i < stage.world.size(); ++i) {
      const EventStore::Origin* const origin = events.store.origin(stage.world.id(i));
      if (origin == nullptr) continue;
      for (const auto& [at, held] : origin->events) {
        if (events.quorum.has_delivered(held)) decided_.try_emplace({stage.world.id(i), at}, demand);
      }
    }
  }

  std::map<EventKey, Demand> decided_;  // by statement, in the slow member's present process
  EventSnapshot::Agreed last_agreed_{};
  std::uint64_t slow_boot_ = 0;
  QuorumInCall stated_;
  LeastQuorum least_;
  Committee in_call_;
};

}  // namespace quorumor::sim
