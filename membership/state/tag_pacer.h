// Decides when changed tags become a claim. Other members limit the rate of this node's claims
// (membership/parts/limits/budgets.h), and treat a member above the limit as a flooder.
//
// Two token buckets mirror the limits of the other members: kRecent for short bursts, and kSustained for the long run.
// Those limits are budgets::kRefutations and budgets::kClaims, in that order.
//
// Rules:
// * The pacer counts every claim of this node, whatever its cause, and delays only those for new tags.
// * A change is claimed at once if the count has room. Otherwise it waits for kSustained's period at most, and
//   for up to kOverdraft periods more after other claims that found no room.
// * Other members go on counting when this node restarts. So a restarted node has room for only kAfterRestart claims,
//   and assumes that its previous process has just used the tags' part of kRecent.
// * Changes that arrive meanwhile share one claim. Any other claim carries the newest tags, and ends the wait.
#pragma once

#include "membership/parts/limits/budgets.h"
#include "membership/parts/service.h"
#include "membership/state/self_claim.h"

#include <optional>

namespace quorumor {

class TagPacer final : public Service {
 public:
  static const ServiceDeclaration kDeclaration;
  // The strictest short-term limit on claims. A receiver lowers the burst of budgets::kRefutations to this while it is
  // flooded, or takes this node for a flooder.
  static constexpr Rate kRecent{1, 1s, budgets::kRefutationsInFlood};
  // The part of kRecent that is left to claims that cannot wait.
  static constexpr std::uint32_t kReserved = 2;
  // The part of kSustained that only those claims can use. Tags then wait longer, so that the total keeps the rate.
  static constexpr std::uint32_t kOverdraft = 2;
  // Tags get half the burst of budgets::kClaims. The rest is for other claims, and for this node's next processes.
  static constexpr Rate kSustained{1, 12s, budgets::kClaims.burst() / 2 + kOverdraft};
  static constexpr std::uint32_t kAfterRestart = 5;

  explicit TagPacer(const ServiceHost& host) : s_(host), self_(host.self_claim) {}

  // Requires: the metadata has at most limits::kMetadata bytes.
  void set(Bytes metadata);
  // True while the newest tags are not in this node's claim.
  bool is_waiting() const noexcept { return due_.has_value(); }

  void on_start() override;
  void on_call_end() override { count_claims(); }
  void on_timer() override;
  std::optional<Instant> next_deadline() const override { return due_; }

 private:
  void count_claims();
  void claim();

  Needs<ReadsClock, ReadsSelf, ReadsRing> s_;
  SelfClaim& self_;
  Coordinate counted_{};     // the last claim that the buckets include
  Gcra recent_, sustained_;  // for kRecent and kSustained
  std::optional<Instant> due_;
};

static_assert(TagPacer::kReserved < TagPacer::kRecent.burst());
static_assert(TagPacer::kSustained.burst() <= budgets::kRefutations.burst(), "the claims may arrive all at once");
static_assert(TagPacer::kSustained.burst() + 2 * TagPacer::kAfterRestart <= budgets::kClaims.burst(), "two restarts");
static_assert(TagPacer::kSustained.time_of(1) > budgets::kClaims.time_of(1), "other claims need room too");

}  // namespace quorumor
