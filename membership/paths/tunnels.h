// A *tunnel* runs a connection in sealed frames when TCP cannot reach the peer. For a hidden member it starts at once.
// For another member it *stands by* during the TCP dial, and starts if the dial fails or has no answer after
// kTcpHeadStart. The first of the two to connect wins. The connection's user sees no difference.
//
// Frames are encrypted end to end, so a tunnel needs no TLS. Its exporter, which the hellos sign, is a hash of both ids
// and the tunnel's random number. So a hello from one tunnel is useless in any other. A tunnel needs an epoch that both
// members hold. A member that lacks one gets it by dialling out.
//
// Bounds: a quarter of `streams_max` inbound tunnels, and kPerPeerMax from one member. An eighth more is kept for
// members that replace a tunnel. When they are full, one without open calls may give way (base/fair_share.h). A
// tunnel ends after `stream_deadline` without an acknowledgement. A lasting one waits kOutageDeadlines times as long
// unless its peer has failed, and both its ends send keepalives.
#pragma once

#include "membership/paths/reliable_stream.h"
#include "membership/spread/sender.h"
#include "membership/streams/connections.h"

namespace quorumor {

class Tunnels final : private Tunneller {
 public:
  static constexpr Duration kTcpHeadStart = 1s;
  static constexpr int kOpenProbeTimeouts = 6;  // how long a tunnel may take to connect
  static constexpr int kOutageDeadlines = 6;
  static constexpr Duration kKeepalive = 10s;  // without a segment from the peer
  static constexpr std::size_t kPerPeerMax = 3;
  // Inbound tunnels get their stream ids from here on, far above those that the driver gives to TCP connections.
  static constexpr StreamId kFirstInbound = kInboundStream | StreamId{1} << 62;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                UsesPublicRng, UsesCounters, UsesOutputs, ReadsServices>;

  Tunnels(const Needs& needs, Sender& sender, Connections& connections);

  // Returns true if a tunnel has replaced this stream of the driver, so that the event must be ignored.
  bool intercepts(StreamId id, const StreamEvent& event);
  // True if this connection runs in a tunnel.
  bool is_tunnelled(StreamId id) const noexcept;
  // The member that a tunnel would lead to if this dial failed; nullptr if no tunnel stands by.
  const Member* standby_peer_of(StreamId id) const noexcept;
  // Only buffers the segment. Connections gets its data at the next timer, because the segment may have come in a
  // stream channel, which must not change while it is being read.
  void on_segment(const Member& peer, const Endpoint& from, const path::Segment& segment);
  // True for the first segment of a new tunnel, like TCP's SYN.
  static bool opens(const path::Segment& segment) noexcept {
    return segment.is_from_client && segment.type == path::Segment::Type::data && segment.number == 0 &&
           segment.next == 0;
  }
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;
  std::size_t size() const noexcept { return tunnels_.size(); }

 private:
  struct Tunnel {
    NodeId peer{};
    std::uint64_t number = 0;  // random; it identifies the tunnel in segments
    ReliableStream stream;
    Instant start_at;        // nothing is sent before this time
    bool races_tcp = false;  // the driver is still dialling
    Instant heard_at{};      // the last segment from the peer
    bool is_connected = false, is_authenticated = false, is_lasting = false;
    bool owes_drained = false;         // the user has written, and waits for the `drained` event
    bool is_closed = false;            // by its user; it lingers until the peer has everything
    bool is_broken = false;            // reset, timed out or evicted; the next timer removes it
    bool has_new_segment = false;      // a segment has come since the last timer
    std::optional<Endpoint> source{};  // where that segment came from
  };
  using TunnelMap = std::map<StreamId, Tunnel>;

  // Handles a request to dial, send or close. Returns false if the driver must get the request.
  bool take(const StreamRequest& request) override;
  void stand_by(StreamId id, const Endpoint& to) override;
  void ask_to_dial_back(const Member& hidden, bool for_calls) override;
  Tunnel& add(StreamId id, const NodeId& peer, std::uint64_t number, Instant start_at);
  // Returns true if the peer may open a tunnel. May evict another.
  bool make_room_for(const NodeId& peer);
  void connect(StreamId id, Tunnel& tunnel);
  void deliver(StreamId id, Tunnel& tunnel);
  void transmit(StreamId id, Tunnel& tunnel);
  // Does one tunnel's pending work, and erases the tunnel if it has ended.
  void serve(TunnelMap::iterator entry);
  void send_reset(StreamId id, const Tunnel& tunnel);
  static std::optional<Instant> keepalive_at(const Tunnel& tunnel) noexcept;
  std::optional<Instant> gives_up_at(const Tunnel& tunnel) const noexcept;

  Needs s_;
  Sender& sender_;
  Connections& connections_;
  TunnelMap tunnels_;
  FairShare<NodeId> use_;  // of inbound tunnels
  StreamId next_inbound_ = kFirstInbound;
};

}  // namespace quorumor
