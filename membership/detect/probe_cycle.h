// The failure detector's cycle: each period one member is probed, in shuffled order (probes.h). In addition: in one of
// ten periods a Dead or Unreachable member is pinged, so that partitions heal by themselves; new endpoints are proven
// by pings at a limited rate; and what is missing of a member is asked for: its body, because digests cover only cores
// and a member without a body cannot be reached, and a newcomer's claim. watch.h acts on the results of probes.
#pragma once

#include "membership/detect/probes.h"
#include "membership/state/transitions.h"

#include <deque>

namespace quorumor {

class ProbeCycle {
 public:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, UsesSecretRng, UsesSampler, UsesTable,
                      ReadsContacts, UsesPolicy, UsesCounters, UsesEffects, ReadsServices, ReadsQuotas>;

  ProbeCycle(const Needs& needs, Sender& sender, Probes& probes, Transitions& transitions)
      : s_(needs), sender_(sender), probes_(probes), transitions_(transitions) {}

  void start();
  void on_timer();
  void on_gap();
  std::optional<Instant> next_deadline() const;
  // Queues a member whose path should be proven soon. At most as many wait as there are members.
  void prove(const NodeId& id);
  void prove_all();
  // This node has just joined. For kMeetsFor it probes each member that it hears of by gossip, once. Why: two that join
  // at the same time are in neither's list, so none would ping the other before its turn in the cycle: n periods at
  // worst.
  void begin_meeting() { meets_until_ = s_.now + kMeetsFor; }
  // Sends `question` to a random live member at a proven endpoint; false if there is none, or its budget is spent.
  bool ask_somebody(Message& question);

 private:
  static constexpr Duration kMeetsFor = 30s;
  static constexpr Duration kClaimPatience = 30s;  // for the claim of a newcomer whose credential is held
  static constexpr std::size_t kNewest = 64;
  void begin_period();
  Member* next_target();
  bool is_nowhere(const Member& member) const;
  void meet_those_heard_of();
  void ping_a_lost_one();
  void ask_for_parts();
  bool needs_proof(const Member& member) const;
  void prove_some();
  void prove_one(bool is_shuffled);

  Needs s_;
  Sender& sender_;
  Probes& probes_;
  Transitions& transitions_;
  NodeId target_{};
  Instant period_at_;
  bool started_ = false;
  std::deque<NodeId> to_prove_;
  Instant prove_at_;
  Instant meets_until_;
};

}  // namespace quorumor
