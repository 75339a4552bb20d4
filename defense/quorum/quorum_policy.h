// The quorum: only a subject's observers can make it suspect, and it is dead only after k of them have accused it under
// one epoch's seed (docs/protocol/quorum.md). So liars need k members among the m + 3 that a hash drew for this one
// subject.
//
// Which accusers count: under each live epoch's seed the population is ranked for the subject (observers.h). From the
// best rank down, members that are Dead or Unreachable now are skipped, at most 2m of them; the first m + 3 others
// count.
//  * A skipped member's accusation does not count while it is skipped, because a successor has its place. Otherwise
//    observers could lie, fall silent, and have both their own and their successors' accusations counted: 3m + 3 draws,
//    where (m, k) was computed for m + 3. The successors probe the subject themselves.
//  * After 2m skipped members, nobody further down counts; if fewer than k count by then, the subject has no quorum. k
//    is never lowered, because an attacker that cuts observers off would gain by that.
//  * Members outside the population (unknown, left, evicted, lapsed) have no rank, nor has the subject. Members that
//    were dead or unreachable for long lapse, so that they do not use up the 2m (membership/state/standing.h).
//
// Epochs: all entries of the ring, with or without key, so that members agree before the last one has the key. Each
// announcement shows a link of its signer's chain, and the seed follows from that (crypto/keys/draw_chain.h). While an
// epoch has no key, its parameters apply only where they are stricter than those of the newest epoch with a key, and
// that epoch determines the quorum that is shown and the observers that are hinted: a keymaster that announces an epoch
// and withholds its key must not weaken anything. Accusations of different draws are never added up: the bound holds
// for each draw.
//
// Forks: two announcements of one epoch number are two draws, unless one keymaster made both within one hour.
// Accusations name numbers, so an accuser counts under each draw of that number under which it ranks, and k must agree
// under one of them. A fork gives liars no additional draw: a keymaster has one for each hour, however it announces it.
// The strictest parameters of the number apply to all its draws (greater beta, lesser epsilon).
//
// A minimum: each draw uses the protection that minimum.h derives from the epoch's. Nodes with a lower minimum keep the
// epoch's own ranks, which has two consequences. An accuser beyond those ranks does not make a member suspect by itself
// (Tally::needs_own_probe). And where such nodes count more accusers than this one, it refutes all of them.
//
// n is the greater of the last hour's peak (live_peak.h), over members that this node has met, and the current count,
// which includes candidates: members that this node knows only from others and has not yet probed in vain. Only the
// peak survives a restart. It is capped by the met members that are live or absent (membership/state/absences.h), so
// that signed leaves lower it within minutes.
// Not thread-safe; const questions use caches.
#pragma once

#include "defense/quorum/committee.h"
#include "defense/quorum/live_peak.h"
#include "defense/quorum/minimum.h"
#include "defense/quorum/observers.h"
#include "membership/table/policy.h"

#include <memory>

namespace quorumor {

class QuorumPolicy final : public Policy {
 public:
  // Accusations are held from this many ranks beyond 3m + 3, at the m of twice as many members: one that does not count
  // yet may count once the cluster has grown or others have left.
  static constexpr std::size_t kWorthSlack = 8;

  // `persisted_basis`: basis() as it was before a restart, or 0.
  explicit QuorumPolicy(const NodeId& own, std::size_t persisted_basis = 0,
                        const Protection& minimum = kWeakestProtection)
      : own_(own), minimum_(minimum), peak_(persisted_basis) {}
  QuorumPolicy(const QuorumPolicy&) = delete;
  QuorumPolicy& operator=(const QuorumPolicy&) = delete;

  void expect(std::size_t members) override;
  void on_state(const NodeId& id, MemberState state) override;
  void on_ring(const Keyring& ring) override;
  void on_live(std::size_t live, Instant now) override;
  void on_absent(std::size_t absent) override { absent_ = absent; }

  Tally judge(const NodeId& subject, std::span<const Witness> witnesses, std::span<const NodeId> muted) const override;
  std::optional<Ballot> ballot(const NodeId& subject, std::span<const Witness> witnesses) const override;
  bool is_near(const NodeId& subject, const NodeId& member) const override;
  bool is_worth_holding(const NodeId& subject, const Witness& witness) const override;
  // Bounds evidence: at most worth_of(...) accusers are ever held per subject and live epoch.
  bool may_count(const NodeId& subject, const Witness& witness) const override;
  // A quorum, and kObserverSlack more, because other members' views differ a little.
  bool is_worth_telling(const NodeId& subject, std::span<const Witness> held, const Witness& witness) const override;
  std::size_t hashes_to_rank(const NodeId& subject) const override;
  EpochList epochs_to_accuse_under(const NodeId& subject) const override;
  void observers_of(const NodeId& subject, std::vector<NodeId>& out) const override;
  std::optional<unsigned> rank_of(const NodeId& subject, const NodeId& member, Epoch epoch) const override;
  bool probes_itself() const override { return true; }
  bool overrides_epoch() const override;
  bool overrides_plain_swim() const override { return overrides_plain_swim_; }
  unsigned expected_confirmations() const override;
  QuorumView quorum() const override;
  std::size_t basis() const override { return std::min(peak_.value(), peak_most_); }

  // How many ranks under this epoch, in all its draws, have their accusations held; 0 if the epoch is not live.
  std::size_t worth_of(Epoch epoch) const noexcept;

 private:
  struct Draw {  // of observers, under one seed
    Epoch epoch;
    Protection stated;  // by the keymasters
    std::unique_ptr<Observers> observers;
    bool has_key = false;
    // The others are for computed_for_.
    Protection in_force{};
    Committee committee{};
    std::size_t stated_observers = 0;  // m by the epoch's own protection
    std::size_t worth = 0;             // ranks
  };

  std::size_t n() const noexcept;
  void refresh();
  std::unique_ptr<Observers> observers_under(const Digest& seed);
  const Draw& newest() const noexcept;  // with a key, if any has one. Requires: draws_ is not empty
  std::optional<unsigned> rank_under(const Draw& draw, const NodeId& subject, const NodeId& member) const;
  // Visits the members that count, best first, until `visit(slot)` returns false; returns how many it visited.
  template <class Visit>
  std::size_t walk(const Draw& draw, const NodeId& subject, Visit visit) const {
    return walk(draw, draw.committee.observers, subject, visit);
  }
  // The same for another m. Requires: it is at most the draw's.
  template <class Visit>
  std::size_t walk(const Draw& draw, std::size_t observers, const NodeId& subject, Visit visit) const;
  // Requires: marks_ is filled in, and a marked member counts under draws_[draw].
  bool will_be_refuted(std::size_t draw, const NodeId& subject, bool condemned) const;
  bool refutes_any_accuser() const noexcept;
  bool accuses(Population::Slot slot, Epoch epoch, std::span<const Witness> witnesses) const noexcept;
  std::size_t count(const Draw& draw, const NodeId& subject, std::span<const Witness> witnesses) const;

  NodeId own_;
  Protection minimum_;
  bool overrides_plain_swim_ = false;
  LivePeak peak_;
  std::optional<std::size_t> absent_;
  std::size_t peak_most_ = kCommitteeMembersMax;  // live and absent members, once those are reported
  Population population_;
  std::vector<Draw> draws_;  // ascending by epoch, at most kLiveEpochsMax + kKeylessMax
  std::size_t computed_for_ = 0;
  // judge's scratch, by slot, zero between calls: bit i: accuses under draws_[i]; kMuted.
  mutable std::vector<std::uint16_t> marks_;
};

}  // namespace quorumor
