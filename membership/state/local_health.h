// Local health (Lifeguard's awareness): a node that misses answers suspects itself first and waits longer.
// 0 is healthy, 7 the worst; the timeouts of cycle probes (membership/load/waits.h) scale by at most score + 1.
//
// Points are taken back: a missed ack or nack says something about this node only while its target, or the relay, is
// there. When another member's accusation confirms that it is gone, the points that it cost are returned; otherwise a
// mass failure would slow its own detection. Bound: the kBlames latest points.
#pragma once

#include "crypto/identity/cluster.h"

#include <algorithm>
#include <array>

namespace quorumor {

class LocalHealth {
 public:
  static constexpr int kWorst = 7;
  static constexpr std::size_t kBlames = 16;

  void apply(int delta) noexcept {
    if (!fixed_) score_ = std::clamp(score_ + std::clamp(delta, -100, 100), 0, kWorst);
  }
  // Fixes the score at 0: plain SWIM, for experiments (membership/parts/settings/ablation.h).
  void fix() noexcept {
    score_ = 0;
    fixed_ = true;
  }
  // +1, because `about` did not answer.
  void blame(const NodeId& about) noexcept;
  // Another member has confirmed that `gone` does not answer: returns the points that it cost.
  void forgive(const NodeId& gone) noexcept;
  int score() const noexcept { return score_; }

 private:
  struct Blame {
    NodeId about{};
    bool open = false;
  };
  int score_ = 0;
  bool fixed_ = false;
  std::array<Blame, kBlames> blames_{};
  std::size_t next_ = 0;
};

}  // namespace quorumor
