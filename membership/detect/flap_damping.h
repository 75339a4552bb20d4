// Gives a flapping member more time to answer before this node accuses it again. A member that answers every probe too
// late gets a real quorum of accusers, refutes, and is accused again. Each such round costs every member tens of
// kilobytes.
//
// A *doubt* is a hint, an accusation or a missed probe. W is the shortest suspicion timeout. A member *flaps* if
//  * it has refuted this node's own accusations twice (membership/table/muting.h),
//  * this node has doubted it without a pause of kCalmWindows W, and
//  * its last ack came too late for a probe.
// Doubts about it cause only single pings. Verifications and accusations resume when it has acknowledged none for
// W / 2. That time doubles with each further refutation, up to 2 W. They then go on until its next late ack.
//
// So refutations that were signed before a crash delay nothing, and liars' doubts do not make a member flap that
// answers in time. An ack counts only if its ping was sent after the last ack came, so a relay gains at most one wait
// by saving acks.
//
// An attacker can still: stay silent until it is accused, and so cause one round in 2 W.
// Bound: one entry for each member that has refuted this node.
#pragma once

#include "membership/detect/return_path.h"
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
  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsTable, ReadsMuting>;

  // `sequences` numbers this node's pings, and must outlive this object.
  FlapDamping(const Needs& needs, const ReturnPath& sequences) : s_(needs), sequences_(sequences) {}

  // `window` is W.
  Step on_doubt(const Member& member, Duration window);
  // A ping outside any probe.
  void on_ping(const Member& member, Sequence sequence);
  // Any ack, also one whose probe has ended.
  void on_ack(const Member& member, Sequence sequence, bool answers_probe);

 private:
  struct Entry {
    Instant calm_at, ping_at;
    std::optional<Instant> answer_by;  // empty after a late ack
    Sequence last_ping;
    Instant last_ping_at;
    std::uint64_t pings_at_last_ack = 0;  // ReturnPath::count
  };
  bool is_tracked(const Member& member) const { return entries_[member].calm_at != Instant{}; }

  Needs s_;
  const ReturnPath& sequences_;
  PerMember<Entry> entries_{s_.table};
};

}  // namespace quorumor
