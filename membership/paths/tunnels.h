// Runs a connection in sealed frames when TCP cannot reach the peer: at once for a hidden member, and for another
// member if its TCP port refuses, or has not answered after kHeadStart. The connection's user sees no difference.
//
// Frames are encrypted end to end, so a tunnel needs no TLS. Its exporter, which the hellos sign, is a hash of both ids
// and the tunnel's random number. So a hello from one tunnel is useless in any other. A tunnel needs an epoch that both
// members hold. A member that lacks one gets it by dialling out.
//
// Bounds: a quarter of `streams_max` inbound tunnels, and kOfPeerMax from one member. When they are full, the oldest
// one whose peer has not authenticated gives way. A tunnel ends after `stream_deadline` without an acknowledgement.
#pragma once

#include "membership/paths/reliable_stream.h"
#include "membership/spread/sender.h"
#include "membership/streams/connections.h"

namespace quorumor {

class Tunnels final : private Tunneller {
 public:
  static constexpr Duration kHeadStart = 1s;
  static constexpr int kOpenPatience = 6;  // probe timeouts
  static constexpr std::size_t kOfPeerMax = 3;
  static constexpr StreamId kFirstInbound = kInboundStream | StreamId{1} << 62;  // no driver counts this far

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsSelf, ReadsAddresses, ReadsTable, ReadsContacts,
                                ReadsRing, ReadsVerdicts, UsesPublicRng, UsesCounters, UsesOutputs, ReadsServices>;

  Tunnels(const Needs& needs, Sender& sender, Connections& connections);

  // Returns true if a tunnel has replaced this stream of the driver, so that the event must be ignored.
  bool hides(StreamId id, const StreamEvent& event);
  // True if this connection runs in a tunnel.
  bool runs(StreamId id) const noexcept;
  // The member that a tunnel would lead to if this dial failed; nullptr if no tunnel stands by.
  const Member* peer_of_race(StreamId id) const noexcept;
  // Connections hears of it at the next timer. The segment may have come in a channel, which must not change meanwhile.
  void on_segment(const Member& peer, const Endpoint& from, const path::Segment& segment);
  static bool opens(const path::Segment& segment) noexcept {
    return segment.is_from_client && segment.type == path::Segment::Type::data && segment.number == 0 &&
           segment.next == 0;
  }
  void on_timer();
  std::optional<Instant> next_deadline() const noexcept;
  std::size_t size() const noexcept { return tunnels_.size(); }  // at most 2 * streams_max

 private:
  struct Tunnel {
    NodeId peer{};
    std::uint64_t number = 0;
    ReliableStream stream;
    Instant start_at;
    bool races_tcp = false;  // the driver is still dialling
    bool is_connected = false, is_authenticated = false;
    bool owes_drained = false;
    bool is_closed = false;  // by its user; it lingers until the peer has everything
    bool is_broken = false;
    bool has_news = false;             // a segment has come
    std::optional<Endpoint> source{};  // of it
  };
  using TunnelMap = std::map<StreamId, Tunnel>;

  bool take(const StreamRequest& request) override;
  void stand_by(StreamId id, const Endpoint& to) override;
  Tunnel& add(StreamId id, const NodeId& peer, std::uint64_t number, Instant start_at);
  bool make_room_for(const NodeId& peer);
  void connect(StreamId id, Tunnel& tunnel);
  void deliver(StreamId id, Tunnel& tunnel);
  void transmit(StreamId id, Tunnel& tunnel);
  void serve(TunnelMap::iterator entry);
  std::optional<Instant> gives_up_at(const Tunnel& tunnel) const noexcept;

  Needs s_;
  Sender& sender_;
  Connections& connections_;
  TunnelMap tunnels_;
  StreamId next_inbound_ = kFirstInbound;
};

}  // namespace quorumor
