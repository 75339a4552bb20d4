// The server side of a NAT relay. This node keeps paths to hidden members (its *clients*), and forwards sealed frames
// between members. A client asks for this service with a *hold* message. network.h defines the other terms.
//
//  * A client's address is used only after the client has answered a challenge there. A request from a new address
//    first challenges the old one, and has no effect if that still answers. So an attacker on the path gains nothing
//    by delivering copies of requests early.
//  * A frame goes on only along a validated path, or back to the address that its receiver has just sent from. That
//    address gets three bytes for each byte that came from it.
//  * Any hidden member may count on this node as a reserve relay (membership/parts/routing/reserve_relays.h). So this
//  node
//    remembers the source of that member's last keepalive. It challenges that address when a frame for the member
//    arrives, and after the response uses it without a limit on bytes.
//  * Only keepalives and carry messages change that address, because they never pass through a relay. A lying relay
//    can unwrap any other frame, and send it from its own address.
//  * Half of `relay_bandwidth` is reserved: each sender may use it at kReservedRate, which covers probes. All other
//    traffic shares the second half, and one sender gets at most half of that. So a flood cannot starve the failure
//    detector.
//  * Bandwidth that nobody has used in the last half second is lent to any sender. That takes nothing from the two
//    halves, and the total stays within `relay_bandwidth`.
//  * The uplink may be slower than `relay_bandwidth`. So the bandwidth beyond the reserve gives way while this node is
//    congested (relay_bandwidth.h).
//  * A sender's reserved traffic to one receiver is limited to kReservedPairRate. Otherwise a liar could use up an
//    honest sender's reserve by asking it for long answers.
//
// A relay can still drop or delay frames. own_relays.h deals with that.
#pragma once

#include "base/gcra.h"
#include "membership/detect/return_path.h"
#include "membership/paths/relay_bandwidth.h"
#include "membership/paths/routes.h"
#include "membership/spread/sender.h"

#include <array>

namespace quorumor {

class Carrier {
 public:
  static constexpr Duration kLeaseDuration = 45s;  // clients renew after 20 s
  // How long frames may go back to a source address that is not validated.
  static constexpr Duration kReturnAddressLifetime = 5s;
  static constexpr Duration kReserveLifetime = 30s;      // the same for a validated one; keepalives come within 25 s
  static constexpr Rate kReservedRate{4096, 1s, 16384};  // bytes of one sender
  static constexpr Rate kReservedPairRate{1024, 1s, 6144};

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsLeaving, ReadsAblation, ReadsServices, UsesCounters, UsesLinks>;

  Carrier(const Needs& needs, Sender& sender, Routes& routes);

  // Grants or refuses the client's request for a relay, or first challenges its address.
  void on_hold(const Member& client, const Endpoint& from);
  void on_response(const Member& client, const Endpoint& from, Sequence token);
  void on_keepalive(const Member& sender, const Endpoint& from);
  // Any other frame of this member has come from this address.
  void on_source(const Member& sender, const Endpoint& from);
  // Passes on a frame that is for another member.
  void on_carry(const Member& sender, const Endpoint& from, const path::Carry& carry);
  // This node is reading what has arrived while it stalled.
  void on_backlog();

 private:
  // The rate limits of one sender, and the way back to it while it has no validated path.
  struct Source {
    Gcra reserved, shared;
    std::array<Gcra, 16> to;  // reserved traffic; receivers share these buckets by their slot in the table
    Endpoint address;         // the source of its last keepalive or carry message
    Instant heard_at;
    std::size_t credit = 0;  // bytes that may still go to `address` (the anti-amplification limit)
    bool is_validated = false;
    bool may_challenge = false;  // once for each message from `address`
  };
  Source& note_source(const Member& sender, const Endpoint& from);
  bool accepts(const Member& client);
  void grant(const Member& client, const Endpoint& path);
  void challenge(const Member& client, const Endpoint& address);
  void adapt_rates();
  // Charges a frame to the reserved half if it fits there, otherwise to the shared half. Returns false if neither has
  // room.
  bool take_share(Source& source, const Member& target, std::uint32_t bytes);
  bool take_bandwidth(Source& source, const Member& target, std::uint32_t bytes);  // a share, or lent bandwidth
  // Tries a validated direct path, then the target's recent source address, then a second relay. Returns true if the
  // frame was sent.
  bool forward_frame(const Member& sender, const Member& target, const path::Carry& carry, std::size_t bytes);

  Needs s_;
  Sender& sender_;
  Routes& routes_;
  ReturnPath tokens_{s_.links.secret("quorumor clients")};
  ReturnPath source_tokens_{s_.links.secret("quorumor sources")};
  PerMember<Source> sources_{s_.table};
  // Frames that a member forwards for others are counted apart, so that they do not use up its own reserve.
  PerMember<Source> upstream_relays_{s_.table};
  RelayBandwidth bandwidth_;
  Rate reserved_bandwidth_;                  // half of relay_bandwidth
  Rate half_bandwidth_, quarter_bandwidth_;  // of bandwidth_
  Gcra reserved_, shared_;                   // the two halves of the bandwidth, over all senders
  // All traffic. Lending may use only the first quarter of its burst of 2 s, so that both halves always fit.
  Rate whole_bandwidth_;
  Gcra whole_;
};

}  // namespace quorumor
