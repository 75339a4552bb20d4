// Tracks whether this node's chain of epochs is provisional: taken on one member's word, or from its own disk, and not
// confirmed since this start.
// Rule: the chain is confirmed once kVouchers distinct members (or all others, if there are fewer) have shown rings
// that meet this node's. Until then, if three other members show one and the same other chain, this node takes that
// chain instead (ring_exchange.cpp), wherever its own came from. This ends after kPatience. Why: two parts of a cluster
// that lived apart must not exchange chains member by member; an operator decides which chain continues.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <optional>

namespace quorumor {

class Provisional {
 public:
  static constexpr std::size_t kVouchers = 3;
  static constexpr std::chrono::minutes kPatience{5};

  // `others`: the number of members known besides this node. (A liar that hides most of them ends nothing: they become
  // known later.)
  bool is_on(std::size_t others, Instant now) const noexcept {
    return !is_own_ && vouchers_.size() < std::min(kVouchers, others) && (!since_ || now < *since_ + kPatience);
  }
  // True if this node counts as a witness for members that need three witnesses for the chain. This is stricter than
  // is_on: a liar that this node joined through may have shown it only two members.
  bool is_witness(Instant now) const noexcept { return is_vouched_for() || (since_ && now >= *since_ + kPatience); }
  bool is_vouched_for() const noexcept { return is_own_ || vouchers_.size() == kVouchers; }
  // Called when this node began the chain itself.
  void end() noexcept { is_own_ = true; }
  // This node has changed to another chain, which no member has confirmed yet.
  void start_over() noexcept {
    is_own_ = false;
    vouchers_.clear();
  }
  // The same for a chain that fewer than three members have shown: kPatience starts anew, so that others can contradict
  // them.
  void start_over(Instant now) noexcept {
    start_over();
    since_ = now;
  }
  // `giver` holds a chain that meets this node's.
  void vouch(const NodeId& giver, Instant now) {
    if (!since_) since_ = now;
    if (vouchers_.size() == vouchers_.capacity()) return;
    if (std::find(vouchers_.begin(), vouchers_.end(), giver) == vouchers_.end()) vouchers_.push_back(giver);
  }

 private:
  bool is_own_ = false;
  std::optional<Instant> since_;  // when the first ring was received since this start
  boost::container::static_vector<NodeId, kVouchers> vouchers_;
};

}  // namespace quorumor
