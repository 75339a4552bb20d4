// The interface between membership and the defense. The trusting policy (defense/quorum/trusting_policy.h) gives SWIM +
// Lifeguard; the quorum policy (defense/quorum/quorum_policy.h) uses observers and thresholds. membership/ knows only
// this interface.
//
// A policy holds this reader's view (which members there are, which are dead or unreachable, which epochs are live);
// the core reports each change of the view. A policy decides nothing about time: windows, probes and latches belong to
// the core.
#pragma once

#include "crypto/keys/keyring.h"
#include "crypto/keys/protection.h"
#include "membership/table/evidence.h"
#include "wire/message.h"

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace quorumor {

struct QuorumView {
  std::size_t observers = 0;  // m: how many members watch one subject
  std::size_t threshold = 1;  // k: how many of them must agree that it is dead
  std::size_t tolerated = 0;  // B: how many liars among the members it tolerates
  bool quorum = true;         // false: too few observers are left; no member can be declared dead
  std::size_t basis = 1;      // n: what m and k are computed for (docs/protocol/quorum.md)
  // What m and k are computed from; empty without the defense.
  std::optional<Protection> protection{};
};

// The result of judging the accusations held against one subject, in this reader's current view.
struct Tally {
  std::size_t counting = 0;  // the most distinct accusers that count under one epoch
  std::size_t needed = 1;    // k under that epoch
  bool suspected = false;    // one that counts is not muted, or as many as needed count, muted or not
  bool condemned = false;    // as many as needed, under one epoch
  bool quorum = true;        // false: k cannot be reached, as over 2m better ranked members are dead or unreachable
  // The accusers count only by this node's minimum protection, so the subject may never refute them. They raise a
  // suspicion only after this node's own probe has failed.
  bool needs_own_probe = false;
  friend bool operator==(const Tally&, const Tally&) = default;
};

// How the accusations that a tally describes were counted: enough to count them again elsewhere.
struct Ballot {
  struct Place {
    NodeId id{};
    bool out_of_reach = false;  // Dead or Unreachable at this reader: skipped, and the next has its place
    bool accuses = false;       // under this epoch
    friend bool operator==(const Place&, const Place&) = default;
  };
  Epoch epoch;
  Digest seed{};              // of the epoch's draw: a fork has two
  std::size_t members = 1;    // n
  std::size_t needed = 1;     // k
  std::vector<Place> ranked;  // the subject's observers, best first, down to the last that counts
};

class Policy {
 public:
  virtual ~Policy() = default;

  // --- the view ---

  // Announces the number of members, so that room can be made at once instead of as they come.
  virtual void expect(std::size_t /*members*/) {}
  // A member's state in this reader's view. `unknown`: not (or no longer) a member, or one that neither ranks nor
  // counts (membership/state/standing.h). Also called for this node itself.
  virtual void on_state(const NodeId& id, MemberState state) = 0;
  virtual void on_ring(const Keyring& ring) = 0;  // its live epochs changed
  // The number of members that are Alive or Suspect, this node included; for a quorum, only those that this node has
  // met. Called on each change and once a period.
  virtual void on_live(std::size_t live, Instant now) = 0;
  // The number of members that are not live and still count for n (membership/state/absences.h). Applies from the next
  // on_live.
  virtual void on_absent(std::size_t /*absent*/) {}

  // --- questions; each cheap enough for every rumor ---
  virtual Tally judge(const NodeId& subject, std::span<const Witness> witnesses,
                      std::span<const NodeId> muted) const = 0;
  // The ballot that `judge` reports; nullopt if there is none, because observers are not ranked or no epoch is known.
  virtual std::optional<Ballot> ballot(const NodeId& /*subject*/, std::span<const Witness> /*witnesses*/) const {
    return std::nullopt;
  }
  // False if two hashes per live epoch show that this member cannot rank for the subject.
  virtual bool is_near(const NodeId& subject, const NodeId& member) const { return member != subject; }
  // About how many hashes the next question about this subject takes; 0: its observers are ranked.
  virtual std::size_t hashes_to_rank(const NodeId& /*subject*/) const { return 0; }
  // False if two hashes per epoch show that this witness can never count. Asked before its signature is checked, so no
  // observers are ranked for the answer.
  virtual bool is_worth_holding(const NodeId& subject, const Witness& witness) const = 0;
  // True if this witness counts by its rank, now or once others are dead or unreachable. No other witness is held,
  // which bounds evidence.
  virtual bool may_count(const NodeId& subject, const Witness& witness) const {
    return is_worth_holding(subject, witness);
  }
  // False if so many of the witnesses held count already, under each epoch that this one names, that other members need
  // not hear of it.
  virtual bool is_worth_telling(const NodeId& /*subject*/, std::span<const Witness> /*held*/,
                                const Witness& /*witness*/) const {
    return true;
  }
  // The epochs under which this node itself may accuse the subject; none: it may not.
  virtual EpochList epochs_to_accuse_under(const NodeId& subject) const = 0;
  // The observers to ask to probe the subject, under the newest epoch: replaces `out`; never this node or the subject.
  virtual void observers_of(const NodeId& subject, std::vector<NodeId>& out) const = 0;
  // A member's rank among the subject's observers that count under an epoch (0 is the first); nullopt if it does not
  // count.
  virtual std::optional<unsigned> rank_of(const NodeId& subject, const NodeId& member, Epoch epoch) const = 0;
  // True if a member is declared dead only after this reader's own last probe.
  virtual bool probes_itself() const = 0;
  // True if this node's minimum protection makes it judge otherwise than the epoch says.
  virtual bool overrides_epoch() const { return false; }
  // True if that minimum keeps the defense on, while nodes that follow the epoch believe any single accuser.
  virtual bool overrides_plain_swim() const { return false; }
  // Expected further confirmations (Lifeguard's K) for the suspicion window.
  virtual unsigned expected_confirmations() const = 0;
  virtual QuorumView quorum() const = 0;
  virtual std::size_t basis() const { return 1; }  // the n to persist, so that a restart does not lower k
};

}  // namespace quorumor
