// Prevents an observer that accuses without end from keeping its subject suspect: an accuser that one subject has
// refuted twice is muted for that subject. One refutation is forgiven every ten minutes. A muted accuser still counts
// among the k that a death needs: muting can delay a suspicion, but never prevent one that others share.
// Local to one reader and one subject. Bound: kMutingMax accusers; the one refuted longest ago is dropped.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <vector>

namespace quorumor {

class Muting {
 public:
  static constexpr std::size_t kMutingMax = 64;
  static constexpr unsigned kRefutationsToMute = 2;
  static constexpr unsigned kRefutationsCounted = 4;  // more are not counted: muted for half an hour at most
  static constexpr Duration kForgiveness = 10min;

  void refuted(const NodeId& accuser, Instant now);
  bool is_muted(const NodeId& accuser, Instant now) const noexcept;
  bool keeps_refuting(Instant now) const noexcept;  // at two different times in the last kForgiveness
  unsigned refutations(const NodeId& accuser, Instant now) const noexcept;  // that are not forgiven
  bool empty() const noexcept { return entries_.empty(); }
  // Appends the muted accusers.
  void muted(Instant now, std::vector<NodeId>& out) const;

 private:
  struct Entry {
    NodeId accuser{};
    unsigned refuted = 0;
    Instant since;  // forgiveness counts from here; moves on by whole kForgiveness
    Instant last;
  };
  static void forgive(Entry& entry, Instant now) noexcept;

  std::vector<Entry> entries_;
};

}  // namespace quorumor
