// Renews this node's session key after each rotation (docs/protocol/keys.md). Why: a key that
// lasts as long as its process opens all of that process's recorded traffic, before and after a theft.
//
//  * A renewal is due when the newest epoch key is another than when the session key was made. Epoch numbers do not
//    matter, because another chain may start at any number.
//  * Each member waits a random time that grows with the cluster, because every member verifies every claim. Its own
//    renewals are paced, so rotations in quick succession stay within the others' rate limit for claims.
//  * The driver brings fresh entropy, because a copy of this process's memory includes its generators.
//  * The claim goes first. The switch to the new key follows when gossip has had time to spread the claim. The former
//    key is wiped as long after the rotation as a retired epoch stays readable.
//
// An attacker can still: with an earlier copy of memory, read this node's traffic until the switch, and until the wipe
// with peers that lack the claim. Bound: one planned wipe for each session key that a node can hold at once
// (kOwnKeysMax).
#pragma once

#include "base/gcra.h"
#include "membership/state/self_claim.h"
#include "membership/state/transitions.h"

#include <vector>

namespace quorumor {

class SessionRenewal {
 public:
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsGeneration, ReadsSelf, ReadsRing, ReadsTable,
                                UsesContacts, UsesLinks, UsesPublicRng, UsesSecretRng, ReadsLive, ReadsLeaving,
                                ReadsSilent, UsesCounters, UsesEffects>;

  SessionRenewal(const Needs& needs, SelfClaim& self, const Transitions& transitions);

  // True from the timer at which a renewal is due until `renew`.
  bool needs_entropy() const noexcept { return needs_entropy_; }
  // Does nothing unless needs_entropy().
  void renew(std::span<const std::byte, 32> entropy);
  void on_ring() { plan(); }
  void on_timer();
  std::optional<Instant> next_deadline() const;

 private:
  struct Wipe {
    Instant at;
    // The session keys with a lower number are wiped.
    KeyNumber below = 0;
  };
  void plan();

  Needs s_;
  SelfClaim& self_;
  const Transitions& transitions_;
  // The hash of the epoch key that was newest when the session key was made. If there was none, that of the first.
  std::optional<Commitment> made_under_;
  Instant rotated_at_;  // when the pending renewal became necessary
  std::optional<Instant> renew_at_;
  bool needs_entropy_ = false;
  std::optional<Instant> switch_at_;
  std::vector<Wipe> wipes_;  // oldest first
  Gcra renewals_;
};

}  // namespace quorumor
