// Finds out which members hold the key of an epoch that this node began. The operator's table and the retirement of
// older epochs wait for that. Members state their newest epoch in every message, but in a large cluster any one member
// is seldom heard. So this node pings the members that have not stated the epoch, one after another, `proving_pings`
// per second, if their address is proven.
// Bound: kPasses passes over the members, at least a probe interval apart; it ends as soon as all live members have
// stated the epoch.
#pragma once

#include "membership/detect/probes.h"

#include <optional>

namespace quorumor {

class HolderPoll {
 public:
  static constexpr unsigned kPasses = 5;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsRing, ReadsTable, ReadsContacts>;

  HolderPoll(const Needs& needs, Probes& probes) : s_(needs), probes_(probes) {}

  // Starts polling for the newest key, after one round of gossip. A ping also tells its target of the epoch.
  void start();
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept { return ask_at_; }
  void on_erase(const Member& member) noexcept;

 private:
  void ask_next();
  void end_pass();

  Needs s_;
  Probes& probes_;
  std::optional<Instant> ask_at_;
  Instant pass_at_;       // when this pass began
  std::size_t next_ = 0;  // index of the next member in the table
  unsigned passes_ = 0;   // passes completed
  bool asked_ = false;    // a member was pinged in this pass
};

}  // namespace quorumor
