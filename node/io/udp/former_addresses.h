// Moves a hidden node's traffic off a network link that it has left, but that still works, such as a metered backup.
//
// A relay keeps a client's path for as long as the client answers there, because an attacker can forge a new source
// address (membership/paths/carrier.h). So the node ignores datagrams to its former address for kIgnoredFor, as if the
// link were down. It still hears the senders that its routes reach from that address, such as neighbors on the link.
#pragma once

#include "base/time.h"
#include "node/io/udp/own_addresses.h"

#include <algorithm>
#include <vector>

namespace quorumor {

class FormerAddresses {
 public:
  static constexpr Duration kIgnoredFor = 2min;  // longer than a relay's lease
  static constexpr std::size_t kAddressesMax = 4;

  void add(Instant now, const Endpoint& address) {
    if (now >= until_) addresses_.clear();
    if (addresses_.size() == kAddressesMax) addresses_.erase(addresses_.begin());
    addresses_.push_back(address);
    until_ = now + kIgnoredFor;
  }

  bool ignores(Instant now, const Endpoint& from, const Endpoint& to) const {
    if (now >= until_ || std::ranges::count(addresses_, to.address, &Endpoint::address) == 0) return false;
    const auto source = preferred_source(from);
    return source && source->address != to.address;
  }

 private:
  std::vector<Endpoint> addresses_;  // oldest first
  Instant until_;
};

}  // namespace quorumor
