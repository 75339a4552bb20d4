// Limits how fast this node takes new epochs, by its own clock, and records when it took each one. Why: signers choose
// the signed times, so they could sign a long chain at once. The limit applies to gossip and TLS alike.
//
//  * For all signers together: a burst of kBurst epochs, then one per minimum interval.
//  * In addition, one epoch per minimum interval from each signer, so that lying keymasters cannot use up an honest
//    keymaster's share. This node remembers the last kSignersMax signers; a forgotten signer's next epoch is taken at
//    once.
//  * The last epoch of the burst is kept for the newest one. A node that is further behind skips to that epoch in a
//    sync (Keyring::bridge), and takes the skipped ones only from what is *spare*: the burst without its last epoch.
//    Why: epoch by epoch, it would never catch up with a keymaster that rotates once per interval.
//  * If a predecessor is signed ahead of the wall clock (some clock is or was wrong), the interval for its successors
//    starts when this node took it (epoch_rules.h). After a restart, that is the time of the restart.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <boost/container/static_vector.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace quorumor {

class EpochPace {
 public:
  static constexpr int kBurst = 3;
  static constexpr std::size_t kSignersMax = 16;
  static constexpr std::size_t kTakenMax = 32;  // more than a ring holds

  // An epoch's place in its chain, as far as this node knows.
  enum class Place : std::uint8_t {
    newest,
    earlier,  // it has a successor, or may have one
    skipped,  // this node holds a later one
  };

  // How long an epoch of this signer must wait; zero: no wait.
  Duration wait(const NodeId& signer, Place place, Instant now, Duration interval) const {
    const Instant in_all = common_ + interval - interval * (place == Place::newest ? kBurst : kBurst - 1);
    const auto of_signer = find(signer);
    const Instant own = of_signer == signers_.end() ? now : of_signer->at + interval;
    return std::max<Duration>((place == Place::skipped ? in_all : std::min(in_all, own)) - now, Duration::zero());
  }
  // An epoch of this signer was taken.
  void charge(const NodeId& signer, Instant now, Duration interval) {
    if (common_ + interval <= now + interval * kBurst) common_ = std::max(common_, now) + interval;
    const auto held = find(signer);
    if (held != signers_.end()) {
      signers_.erase(held);
    } else if (signers_.size() == kSignersMax) {
      signers_.erase(signers_.begin());
    }
    signers_.push_back({signer, now});
  }

  void note_taken(const Digest& announcement, Instant now) {
    if (taken_at(announcement)) return;
    if (taken_.size() == kTakenMax) taken_.erase(taken_.begin());
    taken_.push_back({announcement, now});
  }
  std::optional<Instant> taken_at(const Digest& announcement) const {
    const auto found =
        std::find_if(taken_.begin(), taken_.end(), [&](const Taken& t) { return t.announcement == announcement; });
    return found == taken_.end() ? std::nullopt : std::optional(found->at);
  }

 private:
  struct Signer {
    NodeId id{};
    Instant at;  // when its last epoch was taken
  };
  struct Taken {
    Digest announcement{};
    Instant at;
  };
  using Signers = boost::container::static_vector<Signer, kSignersMax>;
  Signers::const_iterator find(const NodeId& id) const {
    return std::find_if(signers_.begin(), signers_.end(), [&](const Signer& s) { return s.id == id; });
  }

  Instant common_;   // until when the common allowance is used up
  Signers signers_;  // ordered by their last epoch, newest at the end
  boost::container::static_vector<Taken, kTakenMax> taken_;
};

}  // namespace quorumor
