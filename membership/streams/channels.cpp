#include "membership/streams/channels.h"

#include "membership/load/waits.h"
#include "membership/parts/limits/frame_streams.h"

#include <algorithm>

namespace quorumor {
namespace {

bool may_have_channels(const Member& member) noexcept {
  return member.core && !is_revoked(member) && member.state != MemberState::dead && member.state != MemberState::left &&
         member.state != MemberState::evicted;
}

// `continues`: the connection is a reopened one, and keeps its queues. `for_calls`: it was dialled to make a call. A
// caller of release 0.7 sends nothing unless `calls` is set.
Hello hello_for_channels(bool continues, bool for_calls = false) {
  Hello wishes;
  wishes.channels = true;
  wishes.continues = continues;
  wishes.calls = true;
  wishes.for_calls = for_calls;
  return wishes;
}

}  // namespace

// False if the peer has restarted since the connection opened. A new generation alone does not show that: a process
// also takes one after a jump of its clock, and a restarted peer can connect before its claim arrives. `serve` then
// reopens the connection.
bool Channels::PeerChannels::leads_to_process_of(const Member& peer) const {
  const Generation newest = peer.core->core.at.generation;
  return newest == generation || (has_opened && began_at(newest) < opened_at_wall);
}

Channels::Channels(const Needs& needs, Connections& connections) : s_(needs), connections_(connections) {
  connections.add_user(*this);
  s_.services.set_channels(*this);
}

// Returns `queued` if the member has an entry in `peers_` now. `share` applies to a new connection.
SendResult Channels::connect(const Member& to, Share share) {
  if (&to == s_.self || !may_have_channels(to) || s_.silent) return SendResult::unreachable;
  if (peers_.contains(to.id())) return SendResult::queued;
  const auto endpoint = dial_address_of(s_, to);
  if (!endpoint || !to.body) return SendResult::unreachable;
  const bool may_dial = make_room(share, &to) && dials_.own(to).take(s_.now, kDials);
  // A connection that carries frames cannot run in them.
  const bool may_tunnel = share != Share::frames;
  Connection* const connection = may_dial ? connections_.dial(*endpoint, *this, may_tunnel) : nullptr;
  if (connection == nullptr) return SendResult::no_connection;
  set_share(peers_.emplace(to.id(), PeerChannels{connection}).first->second, share);
  const bool is_own = share == Share::dialled || share == Share::dialled_calls;
  if (is_own && is_stream(*endpoint)) connections_.tunneller().ask_to_dial_back(to, share == Share::dialled_calls);
  return SendResult::queued;
}

void Channels::dial_back(const Member& requester, bool for_calls) {
  connect(requester, for_calls ? Share::accepted_calls : Share::accepted);
}

bool Channels::is_dialling_back(const NodeId& peer, Duration age_max) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || found->second.has_opened) return false;
  const PeerChannels& channels = found->second;
  const bool is_requested = channels.share == Share::accepted || channels.share == Share::accepted_calls;
  return is_requested && !channels.connection->is_inbound() && s_.now < channels.connection->began + age_max;
}

void Channels::set_share(PeerChannels& channels, Share share) noexcept {
  channels.share = share;
  channels.connection->carries_frames = share == Share::frames;
  channels.connection->carries_calls = share == Share::accepted_calls || share == Share::dialled_calls;
}

std::size_t Channels::size_of(Share share) const noexcept {
  const std::size_t streams_max = s_.config.streams_max;
  if (share == Share::accepted || share == Share::dialled) return std::max<std::size_t>(1, streams_max / 4);
  return share == Share::frames ? frame_streams_max(streams_max) : call_streams_max(streams_max);
}

SendResult Channels::send(const Member& to, ChannelId channel, Bytes message) {
  if (message.size() > kChannelMessageMax) return SendResult::too_large;
  const SendResult connected = connect(to, channel == kFrameChannel ? Share::frames : Share::dialled);
  if (connected != SendResult::queued) return connected;
  PeerChannels& channels = peers_.at(to.id());
  if (channel == kFrameChannel) {
    if (!channels.multiplexer.has_queued(channel)) channels.frames_wait_since = s_.now;
    const bool is_stale = s_.now > channels.frames_wait_since + kFrameWaitPeriodsMax * s_.config.probe_interval;
    if (is_stale && channels.connection->is_open()) return SendResult::full;
  }
  if (!channels.multiplexer.send(channel, message)) return SendResult::full;
  flush(channels);
  return SendResult::queued;
}

CallRoute Channels::connect_for_calls(const Member& to, ChannelId channel) {
  const SendResult connected = connect(to, Share::dialled_calls);
  if (connected == SendResult::unreachable) return CallRoute::unreachable;
  if (connected != SendResult::queued) return CallRoute::pending;
  PeerChannels& channels = peers_.at(to.id());
  // A connection that is about to close would take the request with it.
  const bool is_long_idle = s_.now > std::max(channels.connection->moved_at, channels.kept_until) + kIdleForCallsMax;
  if (!channels.has_opened || is_long_idle || !channels.leads_to_process_of(to)) {
    channels.multiplexer.await_room(channel);
    if (channels.has_opened) close_soon(to.id());
    return CallRoute::pending;
  }
  keep_for_calls(to.id());
  return CallRoute::ready;
}

void Channels::keep_for_calls(const NodeId& peer) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.connection->is_open()) return;
  PeerChannels& channels = found->second;
  channels.kept_until = s_.now + kIdleCrowded;
  if (channels.connection->deadline > s_.now) channels.connection->deadline = s_.now + kIdle;  // close_soon holds
  if (channels.connection->has_own_budget()) return;
  const Share share = channels.share == Share::dialled ? Share::dialled_calls : Share::accepted_calls;
  if (make_room(share)) set_share(channels, share);
}

bool Channels::is_kept_for_calls(const NodeId& peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && s_.now < found->second.kept_until;
}

void Channels::close(const NodeId& peer) {
  const auto found = peers_.find(peer);
  if (found == peers_.end()) return;
  found->second.previous = nullptr;
  connections_.close(*found->second.connection);
}

const Connection* Channels::connection_to(const NodeId& peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() ? found->second.connection : nullptr;
}

bool Channels::is_reopening(const NodeId& peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.reopening >= Reopening::ending;
}

void Channels::on_frames(const NodeId& peer) {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || found->second.share == Share::frames || !make_room(Share::frames)) return;
  set_share(found->second, Share::frames);
}

void Channels::close_soon(const NodeId& peer) {
  if (const auto found = peers_.find(peer); found != peers_.end()) found->second.connection->deadline = s_.now;
}

// A connection that is being reopened already gets its new keys after this call.
void Channels::reopen_all() {
  for (auto& [id, channels] : peers_) {
    if (channels.reopening == Reopening::none) channels.reopening = Reopening::wanted;
  }
}

void Channels::begin_ending(PeerChannels& channels) const {
  if (channels.reopening >= Reopening::ending) return;
  channels.reopening = Reopening::ending;
  channels.reopen_by = s_.now + 2 * s_.config.stream_deadline;
}

// The server's `end` always answers the client's. So each side has all of the other's messages before the client dials.
void Channels::on_reopening_frame(PeerChannels& channels, ChannelFrame::Type type) const {
  begin_ending(channels);
  if (type != ChannelFrame::Type::end || std::exchange(channels.has_peer_ended, true)) return;
  if (channels.connection->is_inbound()) channels.reopening = Reopening::ending;
}

// The server closes the previous connection when it accepts the new one. If the client did, the server would drop its
// channels.
void Channels::redial(const Member& peer, PeerChannels& channels) {
  Connection& previous = *channels.connection;
  const bool may_dial = dials_.own(peer).take(s_.now, kDials);
  // A tunnel outlives a change of the peer's address.
  const Endpoint to = previous.is_tcp ? previous.endpoint : dial_address_of(s_, peer).value_or(previous.endpoint);
  Connection* const next = may_dial ? connections_.dial(to, *this, channels.share != Share::frames) : nullptr;
  if (next == nullptr) return;  // the next check tries again, until reopen_by
  previous.deadline = next->deadline;
  channels.previous = std::exchange(channels.connection, next);
  set_share(channels, channels.share);
  channels.reopening = Reopening::redialled;
}

void Channels::allow_growth(const NodeId& from, ChannelId channel, std::size_t memory) {
  const auto found = peers_.find(from);
  if (found == peers_.end() || !found->second.multiplexer.is_growth_wanted(channel)) return;
  for (const auto& other : peers_) {
    if (&other != &*found) memory -= std::min(memory, other.second.multiplexer.growth());
  }
  found->second.multiplexer.widen(channel, memory / 4);
}

void Channels::resume(const NodeId& from, ChannelId channel) {
  const auto found = peers_.find(from);
  if (found == peers_.end() || !found->second.paused[channel]) return;
  found->second.paused.reset(channel);
  found->second.is_resumed = true;
  wake_at_ = s_.now;
}

// True if the share has room for one more connection. Otherwise its longest idle connection gets an early deadline,
// which any traffic cancels. Each waiting `peer` frees a connection of its own, so that all dials find room at their
// next try.
bool Channels::make_room(Share share, const Member* peer) {
  const bool is_new = peer != nullptr && s_.now >= waits_until_[*peer];
  std::size_t used = 0;
  Connection* idlest = nullptr;
  for (const auto& [id, channels] : peers_) {
    if (channels.share != share) continue;
    ++used;
    if (s_.now < channels.kept_until) continue;
    Connection* const candidate = channels.connection;
    if (is_new && candidate->deadline <= std::max(s_.now, candidate->moved_at + kIdleCrowded)) continue;
    if (candidate->is_open() && (idlest == nullptr || candidate->moved_at < idlest->moved_at)) idlest = candidate;
  }
  if (used < size_of(share)) return true;
  if (is_new) waits_until_.own(*peer) = s_.now + kIdleCrowded;
  if (idlest != nullptr)
    idlest->deadline = std::min(idlest->deadline, std::max(s_.now, idlest->moved_at + kIdleCrowded));
  const bool is_one_closing = idlest != nullptr && idlest->deadline <= s_.now;
  if (!is_new || is_one_closing || share != Share::dialled) return false;
  if (const auto holder = displace(share, peer->id())) {
    PeerChannels& channels = peers_.at(*holder);
    channels.is_displaced = channels.is_resumed = true;
    wake_at_ = s_.now;
  }
  return false;
}

// The peer whose connection gives way, if any. An idle connection loses nothing, so it goes first, and for any asker.
std::optional<NodeId> Channels::displace(Share share, const NodeId& asker) {
  if (s_.quotas.is_lifted()) return std::nullopt;
  std::vector<FairShare<NodeId>::Place> places;
  for (const auto& [id, channels] : peers_) {
    const Connection& held = *channels.connection;
    if (channels.share != share || !held.is_open() || channels.is_displaced || s_.now < channels.kept_until) continue;
    if (share == Share::accepted && held.deadline <= s_.now) return id;
    places.push_back({held.id, id, held.began});
  }
  const Duration turn = share == Share::dialled ? kDialledTurn : kTurn;
  const auto place = use_.displace(s_.now, asker, places, s_.services.get<Waits>().for_peer(turn));
  return place ? std::optional(place->holder) : std::nullopt;
}

// The idle time at the end is free, because the connection would have given way to anybody.
void Channels::charge_use(const NodeId& peer, const Connection& connection) {
  if (connection.is_lasting && !connection.has_own_budget())
    use_.charge(s_.now, peer, std::min(s_.now, connection.moved_at + kIdleCrowded) - connection.began);
}

// A client that has only begun to miss UDP does not state that yet. Its first frame moves the connection.
std::optional<Channels::Share> Channels::share_for_client(const Member& client, const Hello& hello, bool is_tcp) {
  if (hello.for_calls && make_room(Share::accepted_calls)) return Share::accepted_calls;
  if (make_room(Share::accepted)) return Share::accepted;
  const bool needs_stream = is_tcp && (s_.reach.lacks_udp || reach_of(client).lacks_udp);
  if (needs_stream && make_room(Share::frames)) return Share::frames;
  const auto holder = displace(Share::accepted, client.id());
  if (!holder) return std::nullopt;
  close(*holder);
  return Share::accepted;
}

bool Channels::admits(const Credential& peer, const Hello& hello) {
  const Member* const member = s_.table.find(peer.id);
  return member != nullptr && may_have_channels(*member) &&
         (peers_.contains(peer.id) || share_for_client(*member, hello, true));
}

void Channels::on_connected(Connection& connection) {
  const auto found = find_by_connection(connection);
  const bool continues = found != peers_.end() && found->second.reopening == Reopening::redialled;
  // The driver does not limit the lifetime of a *lasting* connection. It reads this flag with each batch of bytes that
  // is sent, and the hello may be the only batch.
  connection.is_lasting = continues;  // the driver learns that from a batch, and the hello may be the only one
  connections_.append_hello(connection, hello_for_channels(continues, connection.carries_calls));
  connections_.send(connection);
}

void Channels::on_open(Connection& connection, const Hello& hello) {
  const Member* const peer = s_.table.find(connection.peer.id);
  if (peer == nullptr || !may_have_channels(*peer)) return connections_.close(connection);
  if (connection.is_inbound()) return accept(connection, *peer, hello);
  // A server without channels has ignored the flag, and has begun a sync.
  if (!hello.channels) return connections_.refuse(connection, Refusal::unknown_version);
  const auto found = peers_.find(connection.peer.id);
  if (found == peers_.end() || found->second.connection != &connection) {  // another member has that address
    return connections_.close(connection);
  }
  PeerChannels& channels = found->second;
  const bool is_redial = channels.reopening == Reopening::redialled;
  const bool loses_messages = is_redial && !hello.continues;
  if (loses_messages) channels = PeerChannels{&connection, channels.share};
  if (is_redial) connection.deadline = s_.now + kIdle;
  open(channels, *peer);
  if (loses_messages) report_closed(found->first);
  serve(found->first, channels);
}

void Channels::open(PeerChannels& channels, const Member& peer) {
  channels.has_opened = true;
  channels.generation = peer.core->core.at.generation;
  channels.opened_at = s_.now;
  channels.opened_at_wall = s_.wall_now();
  channels.previous = nullptr;
  if (channels.reopening != Reopening::wanted) channels.reopening = Reopening::none;
  channels.has_peer_ended = false;
  channels.connection->is_lasting = true;
  set_share(channels, channels.share);
}

// True if the peer will get this node's hello, and give up its own dial for it. The peer's hello may be delayed until
// after its answer.
bool Channels::is_own_dial_preferred(const NodeId& peer, const PeerChannels& channels) const {
  const Connection& own = *channels.connection;
  if (own.is_inbound() || own.stage == Connection::Stage::dialling || peer < s_.id()) return false;
  return !own.is_open() || s_.now < channels.opened_at + s_.config.stream_deadline;
}

void Channels::accept(Connection& connection, const Member& member, const Hello& hello) {
  const NodeId peer = member.id();
  if (!peers_.contains(peer)) {
    const auto share = share_for_client(member, hello, connection.endpoint.is_ip());
    if (!share) return connections_.refuse(connection, Refusal::busy);
    peers_[peer].share = *share;
  }
  PeerChannels& channels = peers_[peer];
  // The losing dial gets no answer. A refusal could overtake this node's hello, and the peer would drop its queue.
  if (channels.connection != nullptr && is_own_dial_preferred(peer, channels)) return;
  Connection* const previous = std::exchange(channels.connection, &connection);
  const bool was_open = previous != nullptr && (previous->is_open() || channels.reopening == Reopening::redialled);
  const bool continues = hello.continues && channels.reopening == Reopening::ended && channels.has_peer_ended;
  const bool loses_messages = was_open && !continues;
  if (previous != nullptr) connections_.close(*previous);
  if (loses_messages) channels = PeerChannels{&connection, channels.share};
  open(channels, member);
  connections_.append_hello(connection, hello_for_channels(continues));
  flush(channels);
  if (loses_messages) report_closed(peer);
  serve(peer, channels);
}

// A dial has no authenticated peer yet, so it needs a search.
Channels::PeerMap::iterator Channels::find_by_connection(const Connection& connection) {
  const auto by_peer = connection.is_open() ? peers_.find(connection.peer.id) : peers_.end();
  if (by_peer != peers_.end() && by_peer->second.connection == &connection) return by_peer;
  return std::find_if(peers_.begin(), peers_.end(), [&](const auto& e) { return e.second.connection == &connection; });
}

void Channels::on_frame(Connection& connection, Bytes bytes) {
  const auto found = find_by_connection(connection);
  const auto frame = decode_channel_frame(bytes);
  if (found == peers_.end() || !frame) return connections_.refuse(connection, Refusal::malformed);
  const ChannelFrame::Type type = frame.value().type;
  if (type == ChannelFrame::Type::end || type == ChannelFrame::Type::reopen) {
    on_reopening_frame(found->second, type);
    return serve(found->first, found->second);
  }
  const auto is_owner = [&](const auto& entry) { return entry.declaration->has_channel(frame.value().channel); };
  const auto services = s_.services.all();
  if (!frame.value().is_of_channel() || std::none_of(services.begin(), services.end(), is_owner)) {
    ++s_.counters.unknown_stream_frames;
    return;
  }
  if (!found->second.multiplexer.receive(s_.now, frame.value()))
    return connections_.refuse(connection, Refusal::malformed);
  connection.deadline = s_.now + kIdle;
  serve(found->first, found->second);
}

void Channels::on_drained(Connection& connection) {
  if (const auto found = find_by_connection(connection); found != peers_.end()) serve(found->first, found->second);
}

void Channels::on_timer() {
  if (s_.now < wake_at_) return;
  const bool checks_all = s_.now >= check_at_;
  if (checks_all) check_at_ = s_.now + kCheckInterval;
  wake_at_ = check_at_;
  // Few at a time, because each takes a handshake and a second connection.
  std::size_t turns = checks_all ? std::max<std::size_t>(1, s_.config.streams_max / 8) : 0;
  for (auto it = peers_.begin(); it != peers_.end();) {
    if (!std::exchange(it->second.is_resumed, false) && !checks_all) {
      ++it;
      continue;
    }
    const NodeId id = it->first;
    if (turns > 0 && it->second.reopening == Reopening::wanted && it->second.connection->is_open()) {
      --turns;
      begin_ending(it->second);
    }
    serve(id, it->second);
    it = peers_.upper_bound(id);
  }
}

// The peer, if the handshake would still accept it and it runs the same process.
const Member* Channels::entitled_peer(const NodeId& id, PeerChannels& channels) const {
  const Member* const member = s_.table.find(id);
  if (s_.silent || member == nullptr || !may_have_channels(*member)) return nullptr;
  Connection& connection = *channels.connection;
  if (!connection.is_open()) return member;
  // A connection outlasts the credential in its hello if that was renewed for the same key.
  const auto& listed = member->credential->credential;
  auto refusal = credential_refusal(s_, connection.peer);
  if (refusal == Refusal::expired && listed.serial > connection.peer.serial &&
      listed.identity == connection.peer.identity) {
    connection.peer = member->credential->whole();
    refusal = credential_refusal(s_, connection.peer);
  }
  // `has_features`: the peer supports all features that the cluster has switched on.
  return !refusal && connections_.has_features(connection) && channels.leads_to_process_of(*member) ? member : nullptr;
}

// Does all that is possible for one peer: delivers, sends, and tells services of room. It may close the connection.
void Channels::serve(const NodeId& id, PeerChannels& channels) {
  const Member* const peer = entitled_peer(id, channels);
  const bool is_overdue = channels.reopening >= Reopening::ending && s_.now >= channels.reopen_by;
  if (peer == nullptr || is_overdue || channels.is_displaced) return close(id);
  // A peer with a new generation may have resumed from a snapshot, which holds this connection's TLS keys.
  if (channels.connection->is_open() && peer->core->core.at.generation != channels.generation) begin_ending(channels);
  for (const Services::Entry& entry : s_.services.all()) {
    entry.declaration->for_each_channel([&](ChannelId channel) {
      while (const auto message = channels.paused[channel] ? std::nullopt : channels.multiplexer.peek(channel)) {
        channels.paused[channel] = entry.service->on_channel_message(*peer, *message) == Reading::paused;
        if (!channels.paused[channel]) channels.multiplexer.pop(channel);
      }
    });
  }
  flush(channels);
  for (const Services::Entry& entry : s_.services.all()) {
    entry.declaration->for_each_channel([&](ChannelId channel) {
      if (channels.multiplexer.take_room(channel)) entry.service->on_channel_room(*peer);
    });
  }
  if (channels.reopening == Reopening::ended && channels.has_peer_ended && !channels.connection->is_inbound())
    redial(*peer, channels);
}

// Sends the next batch, unless the driver is still writing the previous one (`is_draining`). on_drained follows then.
void Channels::flush(PeerChannels& channels) {
  Connection& connection = *channels.connection;
  if (!connection.is_open() || !connection.is_lasting || connection.is_draining ||
      channels.reopening == Reopening::ended)
    return;
  if (channels.reopening == Reopening::ending) {
    const bool asks = connection.is_inbound() && !channels.has_peer_ended;
    append_channel_frame({asks ? ChannelFrame::Type::reopen : ChannelFrame::Type::end}, connection.out);
    channels.reopening = Reopening::ended;
  } else {
    channels.multiplexer.fill(s_.now, connection.out);
  }
  if (connection.out.empty()) return;
  connection.deadline = s_.now + kIdle;
  connections_.send(connection);
}

void Channels::on_closed(Connection& connection) {
  charge_use(connection.peer.id, connection);
  const auto by_peer = peers_.find(connection.peer.id);
  if (by_peer != peers_.end() && by_peer->second.previous == &connection) by_peer->second.previous = nullptr;
  const auto found = find_by_connection(connection);
  if (found == peers_.end()) return;
  // A busy server has refused the new connection, but still holds the channels. The next check dials again.
  if (PeerChannels& channels = found->second; channels.previous != nullptr) {
    channels.connection = std::exchange(channels.previous, nullptr);
    channels.reopening = Reopening::ended;
    return;
  }
  const NodeId peer = found->first;
  peers_.erase(found);
  report_closed(peer);
}

void Channels::report_closed(const NodeId& peer) {
  for (const auto& [declaration, service] : s_.services.all()) {
    if (declaration->stream_channel) service->on_channel_closed(peer);
  }
}

}  // namespace quorumor
