// Lets a node correct a wrong belief about itself, always (docs/protocol/detection.md). If an authenticated frame
// believes this node to be Suspect, Unreachable or Dead, this node can respond even if it does not hold the reasons:
// the accusations may have lapsed with their epoch, name a serial or a generation that this node does not take, or come
// from accusers that it cannot judge. Only a newer incarnation of the subject ends a death, so a node that could not
// raise its incarnation would stay dead for ever.
//
//   1. A belief about an older coordinate is answered with the current core.
//   2. If the belief is about the current coordinate, this node refutes the accusations that it holds (self_claim.h).
//   3. If it holds none, it pings that peer with its current core. If the peer repeats its belief in the ack, or in any
//      frame a second later, this node raises its incarnation, accused or not.
//
// A liar can repeat a belief as often as it likes. So the pause between such unaccused moves grows from 10 s to 10 min,
// over all peers together, and is reset after a quiet hour: liars can cause one core in 10 min. A delayed move is not
// lost: a peer that still has the belief states it again in its next frame.
//
// Bound: kDoubtersMost peers whose repetition is awaited. All are dropped when the coordinate changes, and each after a
// minute; then another peer can take the place. While there is no place, a first statement counts as a repetition, so
// that liars who never repeat themselves keep nobody waiting. One peer that repeats its belief is enough to move for
// all.
#pragma once

#include "membership/state/self_claim.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

class WayBack {
 public:
  static constexpr std::size_t kDoubtersMost = 16;
  static constexpr Duration kRound = 1s;  // after this, any frame of the peer counts as a repetition
  static constexpr Duration kPatience = 60s;
  static constexpr Duration kPauseLeast = 10s, kPauseMost = 10min, kQuiet = 1h;

  using Needs =
      quorumor::Needs<ReadsClock, ReadsSelf, UsesCounters, ReadsJoined, ReadsLeaving, ReadsSilent, UsesOutputs>;

  explicit WayBack(const Needs& needs, SelfClaim& self) : s_(needs), self_(self) {}

  enum class Answer : std::uint8_t {
    nothing,
    core,  // the answer to this frame carries this node's core
    ask    // that, and a ping that carries the core, to see whether the peer still believes it
  };
  // Handles a belief that `peer` itself has stated in an authenticated frame or stream; `acks`: in the ack of a ping.
  // `longest`: as in SelfClaim::refute.
  Answer on_belief(const Member& peer, const Belief& belief, bool acks, Duration longest);
  // When the next unaccused move may come.
  Instant next_move() const noexcept { return next_move_; }

 private:
  struct Doubter {
    NodeId peer{};
    Instant since;
  };
  bool repeats(const NodeId& peer, bool acks);
  void move(const Member& peer, MemberState believed);

  Needs s_;
  SelfClaim& self_;
  Coordinate at_;  // the coordinate that the doubters' beliefs are about
  boost::container::static_vector<Doubter, kDoubtersMost> doubters_;
  std::optional<Instant> moved_at_;
  Instant next_move_;
  Duration pause_ = kPauseLeast;
};

}  // namespace quorumor
