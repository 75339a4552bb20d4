// Decides which inbound connections get a TLS handshake. Why: a handshake costs this node 0.7 ms and 70 KB, and costs a
// stranger one SYN, so strangers get a bounded share (docs/protocol/overload.md).
//
// node/io/tls/handshake_budget.h limits handshakes per second; this file limits simultaneous streams.
// A stream is *unproven* from accept until its peer has authenticated: a credential of this cluster, and the proof that
// its owner holds this TLS session. A refused stream stays unproven until it closes, which happens at once.
//  * A quarter of streams_max is reserved for outbound streams: a flood must not keep this node from dialling out.
//  * Unproven streams take at most half of streams_max. Half of those are reserved for addresses of known members, so
//    that strangers cannot keep members from syncing. Members may borrow only half of the strangers' places, so that
//    they cannot keep new nodes from joining.
//  * Strangers from one /24 (IPv6: /48) take at most an eighth of streams_max, so that one network is not enough for a
//    flood. This rule is off in a loopback cluster, where all members share an address.
//  * Streams that carry frames have room in addition (`with_further`). It raises no limit of unproven streams.
//
// If there is no place, an unproven stream of the same kind may give way (base/fair_share.h). Its holder is its source:
// a stranger's network, or a known member's address. A stream has no progress if it is unproven after kPatience.
//
// An attacker can still: send from many networks, each of which gets one turn.
// Complexity: a scan of all streams, at most StreamCaps::total, for each accept. Pure; not thread-safe.
#pragma once

#include "base/endpoint.h"
#include "base/fair_share.h"
#include "base/time.h"

#include <functional>
#include <map>
#include <optional>

namespace quorumor {

struct StreamCaps {
  std::size_t total = 0;  // both directions
  std::size_t inbound = 0;
  std::size_t known = 0;      // unproven, and from a known member's address
  std::size_t strangers = 0;  // unproven, and from any other address
  std::size_t prefix = 0;     // of those, from one network

  // Requires: streams_max > 0.
  static StreamCaps from(std::size_t streams_max, bool loopback_cluster) noexcept;
  // The same with room for this many further streams whose peers have authenticated.
  StreamCaps with_further(std::size_t streams) const noexcept {
    return {total + streams, inbound + streams, known, strangers, prefix};
  }
};

class StreamAdmission {
 public:
  using Id = std::uint64_t;  // the caller's name for a stream; greater for later inbound streams
  static constexpr Duration kPatience = std::chrono::seconds{1};

  explicit StreamAdmission(const StreamCaps& caps) noexcept : caps_(caps) {}

  struct Answer {
    bool admitted = false;
    std::optional<Id> displaced;  // the caller ends this stream, and releases it
  };
  // `is_known` is called at most once, and only if its result matters. Requires: the id is not in use.
  Answer admit_inbound(Instant now, Id id, const Endpoint& peer, const std::function<bool(const Endpoint&)>& is_known);
  bool admit_outbound(Id id);
  void proven(Id id);  // no effect if repeated, or for an outbound stream
  // Requires: the stream was admitted and not released.
  void release(Id id);

  std::size_t open() const noexcept { return open_.size(); }

 private:
  struct Stream {
    bool inbound = false;
    bool unproven = false;
    bool stranger = false;
    Endpoint source;
    Instant since;
  };
  std::size_t count(const Stream& like, bool of_same_source) const noexcept;
  std::optional<Id> displace(const Stream& newcomer, bool of_same_source);

  StreamCaps caps_;
  FairShare<Endpoint> use_;
  Instant asked_at_;           // the last inbound connection; a place that nobody has asked for since costs no use
  std::map<Id, Stream> open_;  // at most caps_.total, and one that is being displaced
};

}  // namespace quorumor
