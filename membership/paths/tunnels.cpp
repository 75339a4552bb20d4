#include "membership/paths/tunnels.h"

#include "membership/load/waits.h"
#include "membership/parts/service.h"
#include "membership/streams/channels.h"

#include <algorithm>

namespace quorumor {
namespace {

// The size of a frame with a segment header (23 bytes) and no data.
constexpr std::size_t kSegmentFrameMin = limits::kShortOverhead + 23;
constexpr Duration kTunnelHelloWait = 1s;  // then a tunnel without a hello counts as stalled

bool is_client(StreamId id) noexcept { return (id & kInboundStream) == 0; }

StreamEvent event_of(StreamEvent::Kind kind, Bytes data = {}) noexcept {
  return {kind, /*peer=*/{}, /*exporter=*/{}, data};
}

}  // namespace

Tunnels::Tunnels(const Needs& needs, Sender& sender, Connections& connections)
    : s_(needs), sender_(sender), connections_(connections) {
  connections.set_tunneller(*this);
}

Tunnels::Tunnel& Tunnels::add(StreamId id, const NodeId& peer, std::uint64_t number, Instant start_at) {
  return tunnels_.emplace(id, Tunnel{peer, number, ReliableStream(s_.config.probe_timeout), start_at}).first->second;
}

void Tunnels::stand_by(StreamId id, const Endpoint& to) {
  for (const Member* const m : s_.table.all()) {
    // Frames to a member without UDP may depend on this very connection.
    if (!m->is_live() || !s_.contacts[*m].proven || is_stream(*s_.contacts[*m].proven)) continue;
    if (endpoint_of(s_, *m) != to) continue;
    // TCP gets at most half of `stream_deadline`, so that the tunnel has time to finish the exchange.
    const Duration patience = std::min(s_.services.get<Waits>().for_member(*m), s_.config.stream_deadline / 2);
    add(id, m->id(), s_.public_rng.next_u64(), s_.now + std::max(kTcpHeadStart, patience)).races_tcp = true;
    return;
  }
}

// The tunnel's first segment waits a moment, so that it does not overtake the request.
void Tunnels::ask_to_dial_back(const Member& hidden, bool for_calls) {
  const auto path = s_.reach.is_hidden || !s_.reach.relays.empty() ? std::nullopt : path_to(s_, hidden);
  if (!path || is_stream(*path) || !is_validated(s_, hidden, *path)) return;
  sender_.send(hidden, path::DialBack{for_calls}, *path);
  for (auto& [id, tunnel] : tunnels_) {
    const bool is_new = tunnel.peer == hidden.id() && is_client(id) && tunnel.start_at == s_.now;
    if (is_new) tunnel.start_at += s_.config.probe_timeout / 10;
  }
}

bool Tunnels::take(const StreamRequest& request) {
  if (request.action == StreamRequest::Action::dial) {
    if (is_stream(request.to)) add(request.id, member_of(request.to), s_.public_rng.next_u64(), s_.now);
    return is_stream(request.to);
  }
  const auto found = tunnels_.find(request.id);
  if (found == tunnels_.end()) return false;
  Tunnel& tunnel = found->second;
  if (request.action == StreamRequest::Action::send) {
    tunnel.stream.write(request.bytes);
    tunnel.owes_drained = true;
    tunnel.is_authenticated = tunnel.is_authenticated || request.authenticated;
    tunnel.is_lasting = tunnel.is_lasting || request.lasting;
    return true;
  }
  // The request is to close. The tunnel lingers to deliver its last bytes, unless too many already do.
  const auto lingering =
      std::count_if(tunnels_.begin(), tunnels_.end(), [](const auto& t) { return t.second.is_closed; });
  tunnel.is_closed = true;
  tunnel.is_broken = !tunnel.is_connected || static_cast<std::size_t>(lingering) >= s_.config.streams_max / 2;
  tunnel.stream.finish();
  return !std::exchange(tunnel.races_tcp, false);  // the driver must also close a dial that is still under way
}

bool Tunnels::intercepts(StreamId id, const StreamEvent& event) {
  const auto found = tunnels_.find(id);
  if (found == tunnels_.end()) return false;
  Tunnel& tunnel = found->second;
  if (tunnel.races_tcp && event.kind != StreamEvent::Kind::closed) {  // TCP has won
    tunnels_.erase(found);
    return false;
  }
  // If the dial has failed, the tunnel starts at once.
  if (std::exchange(tunnel.races_tcp, false)) tunnel.start_at = std::min(tunnel.start_at, s_.now);
  return true;
}

bool Tunnels::is_tunnelled(StreamId id) const noexcept {
  const auto found = tunnels_.find(id);
  return found != tunnels_.end() && !found->second.races_tcp;
}

const Member* Tunnels::standby_peer_of(StreamId id) const noexcept {
  const auto found = tunnels_.find(id);
  return found != tunnels_.end() && found->second.races_tcp ? s_.table.find(found->second.peer) : nullptr;
}

bool Tunnels::make_room_for(const NodeId& peer) {
  std::size_t inbound = 0, of_peer = 0;
  for (auto it = tunnels_.lower_bound(kInboundStream); it != tunnels_.end(); ++it) {
    of_peer += it->second.peer == peer ? 1 : 0;
    if (it->second.is_closed || it->second.is_broken) continue;
    ++inbound;
  }
  // Dialled tunnels do not count: a node may call more members than streams_max.
  const auto held = static_cast<std::size_t>(std::distance(tunnels_.lower_bound(kInboundStream), tunnels_.end()));
  if (of_peer >= kPerPeerMax || held >= s_.config.streams_max) return false;
  // A peer that has a tunnel gets extra room, because the new one may be its replacement.
  if (inbound < s_.config.streams_max / 4 + (of_peer > 0 ? s_.config.streams_max / 8 : 0)) return true;
  const Waits& waits = s_.services.get<Waits>();
  std::vector<FairShare<NodeId>::Place> places;
  for (const auto& [id, tunnel] : tunnels_) {
    if (is_client(id) || tunnel.is_closed || tunnel.is_broken) continue;
    if (tunnel.is_lasting && s_.services.channels().is_kept_for_calls(tunnel.peer)) continue;
    const bool is_silent = !tunnel.is_authenticated && s_.now >= tunnel.start_at + waits.for_peer(kTunnelHelloWait);
    places.push_back({id, tunnel.peer, tunnel.start_at, is_silent});
  }
  const auto displaced = use_.displace(s_.now, peer, places, waits.for_peer(Channels::kTurn));
  if (!displaced) return false;
  Tunnel& evicted = tunnels_.at(displaced->id);
  evicted.is_broken = true;
  send_reset(displaced->id, evicted);
  return true;
}

void Tunnels::on_segment(const Member& peer, const Endpoint& from, const path::Segment& segment) {
  using Type = path::Segment::Type;
  auto found = std::find_if(tunnels_.begin(), tunnels_.end(), [&](const auto& t) {
    return t.second.peer == peer.id() && t.second.number == segment.tunnel &&
           is_client(t.first) != segment.is_from_client;
  });
  if (found == tunnels_.end() && opens(segment) && make_room_for(peer.id())) {
    add(next_inbound_, peer.id(), segment.tunnel, s_.now);
    found = tunnels_.find(next_inbound_++);
  }
  if (found == tunnels_.end()) {
    // The tunnel is unknown, so a reset stops the peer's retransmissions. It has no number, acknowledgement or data.
    const bool peer_awaits_ack = segment.type == Type::data || segment.type == Type::end;
    if (peer_awaits_ack)
      sender_.send(peer, path::Segment{segment.tunnel, Type::reset, !segment.is_from_client, 0, 0, 0, {}}, from);
    return;
  }
  Tunnel& tunnel = found->second;
  tunnel.is_broken = tunnel.is_broken || segment.type == Type::reset;
  tunnel.stream.receive(s_.now, segment);
  tunnel.has_new_segment = true;
  tunnel.heard_at = s_.now;
  tunnel.source = from;
}

void Tunnels::connect(StreamId id, Tunnel& tunnel) {
  tunnel.is_connected = true;
  ++s_.counters.tunnels_opened;
  if (std::exchange(tunnel.races_tcp, false))
    s_.out.request({StreamRequest::Action::close, id, /*to=*/{}, /*bytes=*/{}});
  const NodeId own = s_.id();
  ByteArray<8> number;
  store_le(number.data(), tunnel.number);
  StreamEvent event = event_of(StreamEvent::Kind::connected);
  event.peer = by_stream(tunnel.peer);
  event.exporter = is_client(id) ? hash("quorumor tunnel", {own, tunnel.peer, number})
                                 : hash("quorumor tunnel", {tunnel.peer, own, number});
  connections_.on_event(id, event);
}

// The connection's user may write to the tunnel or close it at each event.
void Tunnels::deliver(StreamId id, Tunnel& tunnel) {
  if (!tunnel.is_connected && (!is_client(id) || tunnel.stream.is_acknowledged())) connect(id, tunnel);
  if (!tunnel.is_connected) return;
  // The incoming bytes may already answer the user's last write, and the user expects `drained` before an answer.
  do {
    if (tunnel.owes_drained && tunnel.stream.is_drained() && !tunnel.is_closed) {
      tunnel.owes_drained = false;
      connections_.on_event(id, event_of(StreamEvent::Kind::drained));
    }
    auto bytes = tunnel.stream.read();
    if (!bytes) return;
    if (!bytes->empty() && !tunnel.is_closed) connections_.on_event(id, event_of(StreamEvent::Kind::data, *bytes));
    wipe(*bytes);
  } while (true);
}

// Until the peer has a validated path, segments go back to the source of its last one. The anti-amplification limit
// then credits that address with the smallest possible segment.
void Tunnels::transmit(StreamId id, Tunnel& tunnel) {
  const Member* const peer = s_.table.find(tunnel.peer);
  const auto source = std::exchange(tunnel.source, std::nullopt);
  const auto stalled_since = tunnel.stream.stalled_since();
  const bool repeats = !source && stalled_since && s_.now >= *stalled_since + s_.config.probe_timeout / 2 &&
                       s_.now >= tunnel.stream.next_deadline().value_or(Instant::max());
  if (repeats && peer != nullptr) sender_.change_relay(*peer);
  auto path = peer != nullptr ? path_to(s_, *peer) : std::nullopt;
  // A relay that has just carried a segment is the best guess for its acknowledgement.
  if (source && path && is_relayed(*path) && is_relayed(*source) && is_validated(s_, *peer, *source)) path = source;
  const bool replies_to_source = source && peer != nullptr && (!path || !is_validated(s_, *peer, *path));
  if (replies_to_source) path = source;
  const Sender::Metering metering(sender_, replies_to_source ? *source : Endpoint{}, kSegmentFrameMin);
  tunnel.stream.transmit(s_.now, [&](path::Segment& segment) {
    segment.tunnel = tunnel.number;
    segment.is_from_client = is_client(id);
    if (path) sender_.send(*peer, segment, *path);
  });
}

std::optional<Instant> Tunnels::gives_up_at(const Tunnel& tunnel) const noexcept {
  const Waits& waits = s_.services.get<Waits>();
  if (!tunnel.is_connected) return tunnel.start_at + waits.for_peer(kOpenProbeTimeouts * s_.config.probe_timeout);
  const auto since = tunnel.stream.stalled_since();
  if (!since) return std::nullopt;
  const Member* const peer = s_.table.find(tunnel.peer);
  const bool outlasts = tunnel.is_lasting && !tunnel.is_closed && peer != nullptr && !peer->is_failed();
  return *since + waits.for_peer((outlasts ? kOutageDeadlines : 1) * s_.config.stream_deadline);
}

std::optional<Instant> Tunnels::keepalive_at(const Tunnel& tunnel) noexcept {
  const bool is_idle = tunnel.is_lasting && !tunnel.is_closed && !tunnel.stream.stalled_since();
  return is_idle ? std::optional(tunnel.heard_at + kKeepalive) : std::nullopt;
}

// The other direction may still work. Otherwise the peer's next keepalive gets a reset.
void Tunnels::send_reset(StreamId id, const Tunnel& tunnel) {
  const Member* const peer = s_.table.find(tunnel.peer);
  const auto path = peer != nullptr ? path_to(s_, *peer) : std::nullopt;
  if (path && is_validated(s_, *peer, *path))
    sender_.send(*peer, path::Segment{tunnel.number, path::Segment::Type::reset, is_client(id), 0, 0, 0, {}}, *path);
}

void Tunnels::serve(TunnelMap::iterator entry) {
  const StreamId id = entry->first;
  Tunnel& tunnel = entry->second;
  tunnel.has_new_segment = false;
  if (const auto at = gives_up_at(tunnel); at && s_.now >= *at) {
    if (!std::exchange(tunnel.is_broken, true) && tunnel.is_connected) send_reset(id, tunnel);
  }
  if (const auto at = keepalive_at(tunnel); at && s_.now >= *at) tunnel.stream.keep_alive();
  if (!tunnel.is_broken && s_.now < tunnel.start_at) return;
  if (!tunnel.is_broken) deliver(id, tunnel);
  if (!tunnel.is_broken && s_.out.has_room_for_bulk()) transmit(id, tunnel);
  if (!tunnel.is_broken && !tunnel.stream.has_ended() && !tunnel.stream.is_delivered()) return;
  const bool notifies_user = !tunnel.is_closed && !tunnel.races_tcp;
  if (!is_client(id)) use_.charge(s_.now, tunnel.peer, s_.now - tunnel.start_at);
  tunnels_.erase(entry);
  if (notifies_user) connections_.on_event(id, event_of(StreamEvent::Kind::closed));
}

// An event may add or close other tunnels, so the search starts again by id.
void Tunnels::on_timer() {
  for (auto it = tunnels_.begin(); it != tunnels_.end();) {
    const StreamId id = it->first;
    serve(it);
    it = tunnels_.upper_bound(id);
  }
}

std::optional<Instant> Tunnels::next_deadline() const noexcept {
  std::optional<Instant> next;
  for (const auto& [id, tunnel] : tunnels_) {
    const bool may_drain = tunnel.owes_drained && tunnel.stream.is_drained() && !tunnel.is_closed;
    if (tunnel.is_broken || tunnel.has_new_segment || may_drain) return s_.now;
    if (const auto due = tunnel.stream.next_deadline()) keep_earlier(next, std::max(*due, tunnel.start_at));
    keep_earlier(next, gives_up_at(tunnel));
    keep_earlier(next, keepalive_at(tunnel));
  }
  return next;
}

}  // namespace quorumor
