// Gives a flapping member more time to answer before this node accuses it again. A member that answers every probe too
// late gets a real quorum of accusers, refutes, and is accused again. Each such round costs every member tens of
// kilobytes.
//
// A *doubt* is a hint, an accusation or a missed probe. W is the shortest suspicion timeout. A member *flaps* if it has
// refuted this node's own accusations twice (membership/table/muting.h), and this node has doubted it without a pause
// of kCalmWindows W. Doubts about it cause only single pings. Verifications and accusations resume when it has
// acknowledged none for W / 2. That time doubles with each further refutation, up to 2 W.
// They then go on until its next ack, so refutations that were signed in advance delay nothing.
//
// Only this node's own missed probes lead to its accusations, so liars cannot make a connected member flap.
//
// An attacker can still: stay silent until it is accused, and so cause one round in 2 W.
// Bound: one entry for each member that has refuted this node.
#pragma once

#include "membership/parts/needs.h"
#include "membership/table/per_member.h"

#include <cstdint>
#include <optional>

namespace quorumor {

class FlapDamping {
 public:
  static constexpr int kCalmWindows = 2;
  static constexpr int kPingsPerWindow = 3;

  enum class Step : std::uint8_t { proceed, wait, ping };
  using Needs = quorumor::Needs<ReadsClock, ReadsSelf, ReadsTable, ReadsMuting>;

  explicit FlapDamping(const Needs& needs) : s_(needs) {}

  // `window` is W.
  Step on_doubt(const Member& member, Duration window);
  // Any ack counts, also one whose probe has ended.
  void on_ack(const Member& member);

 private:
  struct Entry {
    Coordinate at;  // of the member's claim at the last doubt
    Instant calm_at, ping_at;
    std::optional<Instant> answer_by;  // empty after an ack
  };

  Needs s_;
  PerMember<Entry> entries_{s_.table};
};

}  // namespace quorumor
