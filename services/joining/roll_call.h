// After a restart, dials each remembered member that this node does not hear. Why: the member that has let this node in
// may hide the others, and may withhold the newest epoch, so that they cannot read this node's pings. A stream needs no
// epoch. So no remembered member is given up on another member's word, or before it has failed that test.
//
//  * Members that had not gone before the restart are called. A member is struck off once this process has heard it, or
//    it has left or is evicted.
//  * Every kPause, the sampler draws kAtOnce of those that do not count: nobody has confirmed them, or they have failed
//    a probe. They are dialled at each of their addresses, and struck off.
//  * While this node knows too few members, a dial strikes nobody off, and the pause is a rejoin_interval.
//
// Cost: one dial for each address of a member that has crashed since this node last ran; a pass over the members every
// kPause until all are struck off. Memory: a bit a member. Without the defense nobody is called.
#pragma once

#include "services/sync/sessions.h"

namespace quorumor {

class RollCall {
 public:
  static constexpr Duration kPause = 10s;
  static constexpr std::size_t kAtOnce = 8;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsContacts, UsesSampler,
                                UsesTable, ReadsJoined, ReadsLeaving, ReadsCensus, UsesPolicy>;

  RollCall(const Needs& needs, Sessions& sessions) : s_(needs), sessions_(sessions) {}

  // Once, when the table holds what the snapshot had.
  void begin();
  void on_timer();
  std::optional<Instant> next_deadline() const;
  void on_erase(const Member& member);

 private:
  bool is_called(const Member& m) const noexcept { return m.slot < called_.size() && called_[m.slot]; }
  void strike_off(const Member& member) noexcept;
  bool dial(const Member& member);  // false if no stream was free for one of its addresses

  Needs s_;
  Sessions& sessions_;
  std::vector<bool> called_;  // by a member's slot
  std::size_t left_ = 0;      // of those, true
  Instant at_;
};

}  // namespace quorumor
