// Limits the rate of inbound TLS handshakes. Why: a handshake costs this node 0.3 ms of CPU or more, and may cost the
// client nothing: each replay of one recorded ClientHello causes a full server flight. So the limit is checked before
// TLS sees a byte; connections above it are accepted and closed.
//
// All networks (/24 or /48) share one rate. Addresses of known members share another, so neither strangers nor a member
// that opens streams without end keep other members from syncing (defense/quota/source_shares.h). Together at most 200
// handshakes per second in the long run: about a tenth of one CPU core. Pure; not thread-safe.
#pragma once

#include "defense/quota/source_shares.h"

namespace quorumor {

class HandshakeBudget {
 public:
  static constexpr Rate kAnybody{100, 1s, 64};  // the burst: for many nodes that start at the same time
  static constexpr Rate kOfNetwork{60, 1s, 64};
  static constexpr Rate kOfMember{10, 1s, 16};
  static constexpr std::uint32_t kReservedForJoins = 16;  // of the networks' bursts; members may borrow the rest

  explicit HandshakeBudget(const ByteArray<16>& secret)
      : networks_(secret, {kAnybody, kOfNetwork}, kPlaces), members_(secret, {kAnybody, kOfMember}, kPlaces) {}

  // True if the handshake is allowed; it then counts. `is_known` (a callable that takes the address) is called only if
  // its result matters.
  template <class IsKnown>
  bool spend(Instant now, const Endpoint& from, IsKnown&& is_known) {
    if (from.is_loopback()) {
      return networks_.take(now, std::nullopt) ||
             (members_.allows(now, std::nullopt) && is_known(from) && members_.take(now, std::nullopt));
    }
    const Endpoint network = network_of(from);
    const bool is_scarce = !networks_.allows(now, network, 1 + kReservedForJoins);
    return is_scarce && is_known(from) ? members_.take(now, from) : networks_.take(now, network);
  }

 private:
  static constexpr std::size_t kPlaces = 1024;

  SourceShares networks_, members_;
};

}  // namespace quorumor
