// Remembers the hosts to which a TCP stream has stalled, so that the next dials use small segments. A link that drops
// large packets without an ICMP error, such as a PPPoE line, lets TCP connect and then passes no bulk data (RFC 2923).
//
// The dialling side states its segment size, so both directions get it. A stall can have other causes, but small
// segments cost only about 7 % of the rate. A lasting stream also ends in silence when its peer reboots, so its stall
// counts only for kFirstMemory, unless it recurs. Bound: kHostsMax entries. Pure.
#pragma once

#include "base/endpoint.h"
#include "base/time.h"

#include <algorithm>
#include <map>

namespace quorumor {

class SmallSegments {
 public:
  static constexpr Duration kStallTime = 2s;  // without any byte from the peer, before the stream ends
  static constexpr Duration kMemory = 6h, kFirstMemory = 5min;
  static constexpr std::size_t kHostsMax = 1024;

  // The size that every link of this IP version must pass.
  static int size_for(const Endpoint& to) noexcept { return to.family == Endpoint::Family::v4 ? 536 : 1220; }

  void on_stall(Instant now, const Endpoint& to, bool is_lasting) {
    if (to.is_loopback()) return;
    if (until_.size() >= kHostsMax) until_.erase(std::ranges::min_element(until_, {}, &Hosts::value_type::second));
    const auto [entry, is_new] = until_.try_emplace(host_of(to), now);
    Instant& until = entry->second;
    // One reboot ends several streams, so a stall recurs only after large segments were tried again.
    const bool recurs = !is_new && now >= until && now < until + kMemory;
    until = std::max(until, now + (is_lasting && !recurs ? kFirstMemory : kMemory));
  }
  bool are_needed(Instant now, const Endpoint& to) const {
    const auto found = until_.find(host_of(to));
    return found != until_.end() && now < found->second;
  }

 private:
  using Hosts = std::map<Endpoint, Instant>;
  static Endpoint host_of(const Endpoint& to) noexcept { return {to.family, to.address, /*port=*/0}; }

  Hosts until_;
};

}  // namespace quorumor
