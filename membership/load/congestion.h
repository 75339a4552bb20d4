// Decides from late acks whether this node's traffic waits in a queue. waits.h says what the node does about it.
//
// A queue on this node's own link delays the acks of all members, so a probe that is answered in time ends such a
// congestion. Late acks are a sign only if a few liars cannot have sent them all. They must come directly, and from
//  * kSlowMembers targets of cycle probes, which no other member chooses and no visit takes from one zone, or
//  * more than a third of the members, and at least kSlowMembers. A node with a full link soon probes many members, so
//    this is the faster sign in a small cluster.
//
// Full relays delay only some acks. So there is a second sign: within one `span`, more than a third of the members, and
// at least kSlowMembers, have sent a *first-hand* late ack. Such an ack depends on no single relay: no third member is
// on its path, or its probe had failed on several routes. A member that is always late soon stops counting.
// This sign lasts for the *hold*, despite timely acks. The hold is one `span`. It doubles, up to `memory`, each time
// that the sign returns within `memory` of its end, because the queues were then not given enough time.
//
// Members with slow paths of their own can look like a congestion. Waiting for them does little harm, but relaying less
// does. So a congestion is *confirmed* only by the first sign, and only if kSlowMembers of the late members have
// answered in time before.
//
// An attacker can still: cause a congestion when the cycle probes three liars in a row, until the next honest ack. A
// relay can cause the second sign soon after a real outage or a restart. Bound: kLateAcksMax members for each sign.
#pragma once

#include "base/time.h"
#include "crypto/identity/cluster.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorumor {

class Congestion {
 public:
  static constexpr std::size_t kSlowMembers = 3, kLateAcksMax = 32;
  static constexpr std::uint8_t kLongPathAcks = 10;  // after so many late acks in a row, a member counts as always late

  struct LateAck {
    NodeId member{};
    Instant asked_at;  // when its ping was sent
    Duration round_trip{};
    bool is_cycle = false;
    bool was_prompt = false;  // an earlier ack of the member came in time
  };

  // `memory`: after so long without an ack in time, the path counts as long and not as full. Requires: span <= memory.
  Congestion(Duration memory, Duration span) noexcept : memory_(memory), span_(span) {}

  void on_timely_ack(Instant asked_at) noexcept;
  void on_late_ack(LateAck ack, std::size_t members);
  void on_first_hand_ack(const LateAck& ack, std::size_t members);

  // The shortest round trip of the last kSlowMembers late acks, or of the first-hand ones; zero without a congestion.
  Duration delay(Instant now) const noexcept;
  // When the last ack came that showed a congestion, or a confirmed one.
  std::optional<Instant> seen_at() const noexcept { return seen_at_; }
  std::optional<Instant> confirmed_at() const noexcept { return confirmed_at_; }

 private:
  Duration memory_, span_;
  std::vector<LateAck> late_acks_;    // of different members, oldest first
  std::optional<Instant> timely_at_;  // the last ping that was answered in time
  std::optional<Instant> seen_at_, confirmed_at_;
  Duration delay_{};
  std::vector<LateAck> first_hand_acks_;  // of different members, oldest first
  Instant widespread_until_;              // the end of the second sign
  Duration widespread_delay_{}, hold_{};
};

}  // namespace quorumor
