// Shares an observer's verifications among the members that ask for them, by hint or by accusation (base/fair_share.h).
//
// A period has kPlaces places. When they are taken, a verification that has already ended can give its place to an
// asker that has asked for less. Each place does so once, so a period has at most twice as many verifications. Those of
// lost members last longer than a period, so a mass loss causes no more than kPlaces.
#pragma once

#include "base/fair_share.h"
#include "crypto/identity/cluster.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

class VerificationShare {
 public:
  static constexpr unsigned kPlaces = 8;

  bool is_full() const noexcept { return begun_.size() == kPlaces; }
  void on_period() noexcept { begun_.clear(); }

  // True if a verification may begin. Each request costs a turn. `is_running` takes the id of a subject.
  template <class IsRunning>
  bool admit(Instant now, const NodeId& asker, const IsRunning& is_running) {
    const bool has_room = !is_full() || reuse_place(now, asker, is_running);
    use_.charge(now, asker, kTurn);
    return has_room;
  }
  void on_begun(const NodeId& asker, const NodeId& subject) {
    if (!is_full()) begun_.push_back({asker, subject});
  }

 private:
  static constexpr Duration kTurn = 1s;
  struct Verification {
    NodeId asker{}, subject{};
    bool is_reused = false;
  };

  template <class IsRunning>
  bool reuse_place(Instant now, const NodeId& asker, const IsRunning& is_running) {
    boost::container::static_vector<FairShare<NodeId>::Place, kPlaces> ended;
    for (std::size_t i = 0; i < begun_.size(); ++i) {
      if (!begun_[i].is_reused && !is_running(begun_[i].subject)) ended.push_back({i, begun_[i].asker, now});
    }
    if (ended.empty()) return false;
    const auto place = use_.find_displaced(now, asker, {ended.data(), ended.size()}, kTurn);
    if (place) begun_[static_cast<std::size_t>(place->id)].is_reused = true;
    return place.has_value();
  }

  boost::container::static_vector<Verification, kPlaces> begun_;  // in this period
  FairShare<NodeId> use_;
};

}  // namespace quorumor
