// This node's own accusations: signed statements that its own probe of a member failed. Findings within a tenth of a
// second go under one signature, up to 24, so that a mass failure does not flood the network with signatures. Each
// names every live epoch under whose seed this node ranks among the subject's observers; without such an epoch this
// node signs nothing.
//
// Members that have refuted this node, and do not answer it all the same, are accused again within a budget, and one
// that has refuted it twice only once in a shortest window. Otherwise each refutation would make all observers probe
// and accuse at once: liars that answer only some members made honest ones send ten times as much
// (sim/scenarios/deaf.toml), and be taken for flooders.
#pragma once

#include "membership/intake/intake.h"
#include "membership/table/per_member.h"

#include <vector>

namespace quorumor {

class Accuser {
 public:
  static constexpr Duration kBatch = 100ms;
  static constexpr std::size_t kPendingMost = 4096;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsIdentity, ReadsGeneration, ReadsSelf,
                                ReadsTable, ReadsMuting, ReadsLive, UsesPolicy, ReadsServices, ReadsContacts>;

  Accuser(const Needs& needs, Intake& intake) : s_(needs), intake_(intake) {}

  // Does nothing if the policy does not let this node accuse the subject, or if it already has, under those epochs.
  void accuse(const Member& subject);
  // True if this node may accuse the subject and has not yet.
  bool owes(const Member& subject) const;
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  struct Finding {
    AccusedSubject subject;
    EpochList epochs;
  };
  Instant next_flush() const;
  void sign_some();
  bool may_accuse_now(const Member& subject) const;

  Needs s_;
  Intake& intake_;
  PerMember<Instant> accused_at_{s_.table};
  Gcra repeated_;
  std::vector<Finding> pending_;
  Instant flush_at_;
};

}  // namespace quorumor
