// Chooses the rumors whose duplicates prune links.
//
// The first copies of one rumor form a spanning tree, so the links that brought its duplicates can go. Two rumors that
// spread at the same time would cut one cycle in two places, and split the tree. So only one rumor in each period
// prunes: the one that was signed first. It is skipped if the first rumor of the period before is less than half a
// period older. Both rules use signed times, so all members choose the same rumor.
//
// An attacker can still: sign the first rumor of each period and send it to several members, which splits the tree
// until grafts repair it. That delays rumors, and loses none.
#pragma once

#include "base/time.h"
#include "services/broadcast/tree_message.h"

#include <tuple>
#include <utility>

namespace quorumor {

class PruneChoice {
 public:
  explicit PruneChoice(Duration period) noexcept
      : period_(std::max(std::chrono::duration_cast<std::chrono::milliseconds>(period), 1ms)) {}

  // `decide_at`: by then, a rumor that was signed earlier has arrived too.
  void consider(RumorId id, WallTime at, Instant decide_at) noexcept {
    if (period_of(at) > period_of(first_at_)) {
      previous_at_ = first_at_;
      decide_at_ = decide_at;
    } else if (period_of(at) < period_of(first_at_) || !decide_at_ || std::tie(at, id) > std::tie(first_at_, first_)) {
      return;
    }
    first_ = id;
    first_at_ = at;
  }

  // Returns a chosen rumor once.
  std::optional<RumorId> decide(Instant now) noexcept {
    if (!decide_at_ || now < *decide_at_) return std::nullopt;
    decide_at_.reset();
    if (first_at_ - previous_at_ < period_ / 2) return std::nullopt;
    return first_;
  }
  std::optional<Instant> next_deadline() const noexcept { return decide_at_; }

 private:
  std::int64_t period_of(WallTime at) const noexcept { return at.time_since_epoch() / period_; }

  std::chrono::milliseconds period_;
  RumorId first_ = 0;                    // the earliest rumor of the newest period
  WallTime first_at_{}, previous_at_{};  // when it was signed, and the earliest one of the period before
  std::optional<Instant> decide_at_;
};

}  // namespace quorumor
