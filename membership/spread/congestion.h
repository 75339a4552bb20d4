// Decides from late acks whether this node's own link has a queue. overload.h says what the node does about it.
//
// A queue delays the acks of all members, so a probe that is answered in time ends the congestion. Late acks show a
// congestion only if a few liars cannot have sent them all. They must come from
//  * kSlowMembers targets of cycle probes, which no other member chooses and no visit takes from one zone, or
//  * more than a third of the members, and at least kSlowMembers. A node with a full link soon probes many members, so
//    this is the faster sign in a small cluster.
//
// Members with slow paths of their own can look like a congestion. Waiting for them does little harm, but relaying less
// does. So a congestion is *confirmed* only if kSlowMembers of the late members have answered in time before.
//
// An attacker can still: cause a congestion when the cycle probes three liars in a row, until the next honest ack.
// Bound: kLateAcksMax members.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <cstddef>
#include <optional>
#include <vector>

namespace quorumor {

class Congestion {
 public:
  static constexpr std::size_t kSlowMembers = 3, kLateAcksMax = 32;

  struct LateAck {
    NodeId member{};
    Instant asked_at;  // when its ping was sent
    Duration round_trip{};
    bool is_cycle = false;
    bool was_prompt = false;  // an earlier ack of the member came in time
  };

  // `memory`: after so long without an ack in time, the path counts as long and not as full.
  explicit Congestion(Duration memory) noexcept : memory_(memory) {}

  void on_timely_ack(Instant asked_at) noexcept;
  void on_late_ack(LateAck ack, std::size_t members);

  // The shortest round trip of the last kSlowMembers late acks; zero without a congestion.
  Duration delay(Instant now) const noexcept;
  // When the last ack came that showed a congestion, or a confirmed one.
  std::optional<Instant> seen_at() const noexcept { return seen_at_; }
  std::optional<Instant> confirmed_at() const noexcept { return confirmed_at_; }

 private:
  Duration memory_;
  std::vector<LateAck> late_acks_;    // of different members, oldest first
  std::optional<Instant> timely_at_;  // the last ping that was answered in time
  std::optional<Instant> seen_at_, confirmed_at_;
  Duration delay_{};
};

}  // namespace quorumor
