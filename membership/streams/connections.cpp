#include "membership/streams/connections.h"

#include "membership/load/waits.h"
#include "membership/parts/services/cluster_features.h"
#include "membership/spread/zones.h"

#include <algorithm>
#include <utility>

namespace quorumor {
namespace {

constexpr Duration kConnectionTurn = 1s;

Endpoint source_address_of(const Connection& connection) noexcept {
  Endpoint out = connection.endpoint;
  out.port = 0;
  return out;
}

}  // namespace

Connection& Connections::add(StreamId id, const Endpoint& endpoint) {
  Connection& connection = *connections_.emplace(id, std::make_unique<Connection>()).first->second;
  connection.id = id;
  connection.endpoint = endpoint;
  connection.began = connection.moved_at = s_.now;
  connection.deadline = s_.now + s_.config.stream_deadline;
  ++(connection.is_inbound() ? s_.counters.streams_in : s_.counters.streams_out);
  return connection;
}

std::size_t Connections::size() const noexcept {
  return static_cast<std::size_t>(
      std::ranges::count_if(connections_, [](const auto& entry) { return !entry.second->has_own_budget(); }));
}

Connection* Connections::dial(const Endpoint& to, ConnectionUser& user, bool may_tunnel) {
  if (is_shut_for(&user) || size() >= s_.config.streams_max) return nullptr;
  Connection& connection = add(next_outbound_++, to);
  connection.user = &user;
  request(StreamRequest{StreamRequest::Action::dial, connection.id, to, /*bytes=*/{}});
  if (may_tunnel && to.is_ip()) tunneller_->stand_by(connection.id, to);
  return &connection;
}

void Connections::request(const StreamRequest& request) {
  if (tunneller_->take(request)) return;  // its frames are counted as datagrams
  s_.out.request(request);
  const auto found = connections_.find(request.id);
  if (found == connections_.end() || !found->second->is_open()) return;
  count_zone_bytes(s_, found->second->peer.zone, request.bytes.size());
}

void Connections::on_stream(StreamId id, const StreamEvent& event) {
  removed_.clear();
  if (const auto found = connections_.find(id); found != connections_.end()) {
    found->second->is_tcp = found->second->is_tcp || event.kind == StreamEvent::Kind::connected;
    found->second->was_refused = event.refused;
  }
  on_event(id, event);
}

void Connections::on_event(StreamId id, const StreamEvent& event) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) {
    if (event.kind == StreamEvent::Kind::connected && (id & kInboundStream) != 0) {
      on_connected(add(id, event.peer), event);
    }
    return;
  }
  Connection& connection = *found->second;
  switch (event.kind) {
    case StreamEvent::Kind::connected: return on_connected(connection, event);
    case StreamEvent::Kind::data: return on_data(connection, event.data);
    case StreamEvent::Kind::closed: return remove(connection);
    case StreamEvent::Kind::drained:
      connection.moved_at = s_.now;
      connection.is_draining = false;
      wipe(connection.out);
      connection.out.clear();
      if (connection.is_open() || connection.has_no_hellos) connection.user->on_drained(connection);
  }
}

void Connections::on_connected(Connection& connection, const StreamEvent& event) {
  if (connection.stage != Connection::Stage::dialling) return;
  connection.stage = Connection::Stage::greeting;
  connection.exporter = event.exporter;
  if (event.peer.is_ip()) connection.tls = event.is_hybrid ? Connection::Tls::hybrid : Connection::Tls::classical;
  if (is_forbidden(connection)) return refuse(connection, Refusal::unknown_version);
  if (!connection.is_inbound()) return connection.user->on_connected(connection);
  if (is_shut_for(term_exchange_) || !make_room_to_greet(connection)) refuse(connection, Refusal::busy);
}

// An overloaded node does not blame its clients for its own delay.
Duration Connections::turn() const { return s_.services.get<Waits>().for_peer(kConnectionTurn); }

// The driver cannot tell which connections carry frames, so a quarter of `streams_max` is kept here for this node's
// own dials.
bool Connections::make_room_to_greet(const Connection& newcomer) {
  const std::size_t most = s_.config.streams_max;
  const auto is_accepted = [](const auto& entry) {
    return entry.second->is_inbound() && !entry.second->has_own_budget();
  };
  const auto accepted = static_cast<std::size_t>(std::ranges::count_if(connections_, is_accepted));
  if (accepted <= most - most / 4 && size() <= most) return true;
  if (s_.quotas.is_lifted()) return false;
  std::vector<FairShare<Endpoint>::Place> rivals;
  for (const auto& [id, other] : connections_) {
    if (!other->is_inbound() || other->is_open() || id == newcomer.id) continue;
    const bool is_silent = other->stage == Connection::Stage::greeting && s_.now >= other->began + turn();
    rivals.push_back({id, source_address_of(*other), other->began, is_silent});
  }
  const auto displaced = greeting_use_.displace(s_.now, source_address_of(newcomer), rivals, turn());
  if (displaced) close(*connections_.at(displaced->id));
  return displaced.has_value();
}

void Connections::charge_greeting(const Connection& connection) {
  if (connection.is_inbound() && !connection.is_open())
    greeting_use_.charge(s_.now, source_address_of(connection), s_.now - connection.began);
}

bool Connections::is_joining(const NodeId& peer) {
  const Member* const member = s_.table.find(peer);
  if (member != nullptr && member->core && member->is_live()) return false;
  const auto is_of_peer = [&](const auto& entry) {
    return entry.second->is_inbound_session() && entry.second->peer.id == peer;
  };
  return session_use_.past_use(s_.now, peer) < turn() && std::ranges::none_of(connections_, is_of_peer);
}

bool Connections::is_full_without(const Connection& newcomer) const {
  const auto is_authenticated = [&](const auto& entry) {
    const Connection& other = *entry.second;
    return other.is_inbound() && other.is_open() && !other.has_own_budget() && other.id != newcomer.id;
  };
  const std::size_t most = s_.config.streams_max;
  return std::cmp_greater_equal(std::ranges::count_if(connections_, is_authenticated), most - most / 4 - most / 8);
}

std::optional<std::vector<FairShare<NodeId>::Place>> Connections::rivals_of(const Connection& newcomer,
                                                                            const NodeId& peer) const {
  std::vector<FairShare<NodeId>::Place> rivals;
  std::size_t ordinary = 0;
  for (const auto& [id, other] : connections_) {
    if (!other->is_inbound_session() || other->has_own_budget() || id == newcomer.id) continue;
    if (!other->is_join) ++ordinary;
    if (other->peer.id == peer) rivals.push_back({id, peer, other->began, /*is_stalled=*/true});
  }
  if (rivals.size() >= kSessionsPerPeerMax) return rivals;
  const bool is_part_full = !newcomer.is_join && ordinary >= s_.config.streams_max / 4;
  if (s_.quotas.is_lifted() || (!is_part_full && !is_full_without(newcomer))) return std::nullopt;
  const Duration stall = std::max(turn(), s_.config.stream_deadline);
  rivals.clear();
  for (const auto& [id, other] : connections_) {
    if (!other->is_inbound_session() || id == newcomer.id) continue;
    const bool is_stalled = s_.now >= other->moved_at + stall;
    if (!other->is_join || (is_stalled && !is_part_full))
      rivals.push_back({id, other->peer.id, other->began, is_stalled});
  }
  return rivals;
}

// The user is asked only if there is a place, because it charges the client's rate limit. A holder gives way only after
// that, so a client above its limit displaces nobody.
bool Connections::admit(Connection& connection, const Credential& peer, const Hello& hello) {
  const auto user = std::find_if(users_.begin(), users_.end(), [&](const auto* u) { return u->serves(hello); });
  if (user == users_.end()) return false;
  std::optional<FairShare<NodeId>::Place> displaced;
  if (const bool is_sync = !hello.channels && !hello.watch && !hello.visit && !hello.probe; is_sync) {
    connection.is_join = is_joining(peer.id);
    const auto rivals = rivals_of(connection, peer.id);
    if (rivals) displaced = session_use_.find_displaced(s_.now, peer.id, *rivals, turn());
    if (rivals && !displaced) return false;
  }
  if (!(*user)->admits(peer, hello)) return false;
  connection.user = *user;
  if (displaced) {
    session_use_.charge(s_.now, peer.id, turn());
    close(*connections_.at(displaced->id));
  }
  return true;
}

void Connections::on_data(Connection& connection, Bytes data) {
  connection.heard_at = connection.moved_at = s_.now;
  if (connection.is_open()) connection.user->on_traffic(connection, data.size(), /*bytes_out=*/0);
  while (connection.stage != Connection::Stage::closed) {
    const StreamReader::Next next = connection.reader.next(data);
    switch (next.status) {
      case StreamReader::Status::need_more: return;
      case StreamReader::Status::bad_length: return refuse(connection, Refusal::malformed);
      case StreamReader::Status::refusal: connection.refusal = next.refusal; return close(connection);
      case StreamReader::Status::frame: break;
    }
    const bool is_for_user =
        connection.is_open() || (connection.has_no_hellos && connection.stage == Connection::Stage::petitioned);
    is_for_user ? connection.user->on_frame(connection, next.frame) : on_first_frame(connection, next.frame);
  }
}

// Nothing in a first frame is parsed before it has been opened.
void Connections::on_first_frame(Connection& connection, Bytes frame) {
  std::vector<std::uint64_t> storage;  // aligned memory that `plain` points into
  const auto plain =
      open_first_frame(frame, s_.cluster, /*from_server=*/!connection.is_inbound(), connection.exporter, storage);
  if (!plain) return refuse(connection, Refusal::could_not_open);
  StreamMessage message;
  if (connection.stage != Connection::Stage::greeting || !decode_stream_message(*plain, message)) {
    return refuse(connection, Refusal::malformed);
  }
  if (connection.has_no_hellos) {
    connection.stage = Connection::Stage::petitioned;
    if (!connection.user->on_petition(connection, message.rumors)) refuse(connection, Refusal::malformed);
    return;
  }
  if (is_open_while_silent_ && message.kind != StreamKind::rumors) return refuse(connection, Refusal::busy);
  if (message.kind == StreamKind::hello) return on_hello(connection, message.hello);
  if (is_shown_renewal(message, s_.id()) && !is_open_while_silent_) {
    connection.stage = Connection::Stage::dismissed;
    for (const Rumor& rumor : message.rumors) intake_.take(rumor);
    if (connection.is_inbound()) close(connection);
    return;
  }
  if (connection.is_inbound() && message.kind == StreamKind::rumors) return on_petition(connection, message.rumors);
  // A server shows a revoked client that record instead of a hello. The record is signed, so it needs no sender.
  if (connection.is_inbound() || !is_shown_revocation(message)) return refuse(connection, Refusal::malformed);
  connection.stage = Connection::Stage::dismissed;
  for (const Rumor& rumor : message.rumors) intake_.take(rumor);
}

// As in a hello, endorsements come first and are taken in any case.
void Connections::on_petition(Connection& connection, std::span<const Rumor> records) {
  for (std::size_t taken = 0; taken < kEndorsedMax && !records.empty(); ++taken) {
    if (records.front().kind != RumorKind::endorsement) break;
    intake_.take(records.front());
    records = records.subspan(1);
  }
  connection.stage = Connection::Stage::petitioned;
  for (ConnectionUser* const user : users_) {
    connection.user = user;
    if (!is_shut_for(user) && user->on_petition(connection, records)) return;
  }
  connection.user = nullptr;
  refuse(connection, Refusal::malformed);
}

void Connections::answer(Connection& connection, std::span<const Rumor> records) {
  StreamMessage message;
  message.kind = StreamKind::rumors;
  message.rumors.assign(records.begin(), records.end());
  append_first_frame(message, s_.cluster, /*from_server=*/true, connection.exporter, connection.out);
  send(connection);
  close(connection);
}

void Connections::on_hello(Connection& connection, const Hello& hello) {
  // The credential may depend on the endorsements. An authority has signed them, so they are taken in any case.
  for (const Bytes record : hello.endorsements) intake_.take({RumorKind::endorsement, record, {}});
  auto checked = check_hello(s_, hello, !connection.is_inbound(), connection.exporter);
  if (!checked) {
    if (connection.is_inbound() && checked.error() == Refusal::revoked) {
      const auto shown = show_revocation(s_, hello, connection.exporter);
      if (shown) append_first_frame(*shown, s_.cluster, /*from_server=*/true, connection.exporter, connection.out);
    }
    // A renewal cures an expired credential, and one whose id this node knows with another key.
    const bool is_curable = checked.error() == Refusal::expired || checked.error() == Refusal::bad_proof;
    if (is_curable && !hello.visit) on_expired(connection, hello);
    if (checked.error() == Refusal::bad_proof || checked.error() == Refusal::revoked) {
      // The credential may be a twin of one that this node holds, which must be reported although the peer is refused.
      intake_.meet_twin({RumorKind::credential, hello.credential, {}});
    }
    connection.refused = refused_server(s_, hello, checked.error());
    return refuse(connection, checked.error());
  }
  Credential& peer = checked.value().credential;
  if (connection.is_inbound() && !admit(connection, peer, hello)) return refuse(connection, Refusal::busy);
  charge_greeting(connection);
  connection.stage = Connection::Stage::open;
  connection.peer = std::move(peer);
  connection.peer_features = hello.features;
  connection.reader.set_cap(limits::kStreamMessage);
  // A visitor does not become a member.
  if (connection.is_inbound() && hello.visit) return connection.user->on_open(connection, hello);
  // The peer has just proved that it runs, so its floor must no longer block its claim.
  s_.floors.readmit(connection.peer.id);
  intake_.take({RumorKind::credential, hello.credential, {}});
  if (connection.is_inbound() && connection.endpoint.is_ip())
    intake_.on_connected_from(connection.peer.id, connection.endpoint);
  // The hello counts as hearing from the member.
  intake_.on_stream_of(connection.peer.id);
  if (!connection.is_inbound() && connection.is_tcp)
    s_.effects.post(DialAnswered{connection.peer.id, connection.endpoint});
  connection.user->on_open(connection, hello);
  // A probe, or a dial that has lost against this node's own, waits for its client to close only if there is room.
  const bool only_waits = connection.is_inbound_session() && (hello.probe || hello.channels);
  const auto rivals = only_waits ? rivals_of(connection, connection.peer.id) : std::nullopt;
  if (!rivals) return;
  // The close of a dial could overtake this node's own hello, and the peer would then drop its queued messages. That
  // is accepted only where the dial would keep new nodes from greeting.
  const auto of_peer = std::ranges::count(*rivals, connection.peer.id, &FairShare<NodeId>::Place::holder);
  if (hello.probe || static_cast<std::size_t>(of_peer) >= kSessionsPerPeerMax || is_full_without(connection))
    close(connection);
}

void Connections::on_expired(Connection& connection, const Hello& hello) {
  const auto peer = expired_peer(s_, hello, !connection.is_inbound(), connection.exporter);
  if (!peer) return;
  if (!connection.is_inbound()) return desk_->on_expired_server(*peer, connection.endpoint);
  const Bytes renewal = desk_->renewal_of(*peer);
  if (renewal.empty()) return;
  append_first_frame(show_renewal(s_, renewal), s_.cluster, /*from_server=*/true, connection.exporter, connection.out);
  desk_->on_fetched();
}

bool Connections::has_features(const Connection& connection) const noexcept {
  return has_all(connection.peer_features, cluster_features(s_));
}

void Connections::append_hello(Connection& connection, const Hello& wishes) {
  StreamMessage message = make_hello(s_, connection.is_inbound(), connection.exporter, wishes.probe);
  // The flags ask for: a visit; all members at once; stream channels; an idle connection that stays open; the previous
  // connection's channels. The last two say that this node supports calls, and that it dials in order to call.
  message.hello.visit = wishes.visit;
  message.hello.wants_all = wishes.wants_all;
  message.hello.channels = wishes.channels;
  message.hello.watch = wishes.watch;
  message.hello.continues = wishes.continues;
  message.hello.calls = wishes.calls;
  message.hello.for_calls = wishes.for_calls;
  append_first_frame(message, s_.cluster, connection.is_inbound(), connection.exporter, connection.out);
}

void Connections::send(Connection& connection) {
  if (connection.is_open()) connection.user->on_traffic(connection, /*bytes_in=*/0, connection.out.size());
  connection.is_draining = true;
  request(StreamRequest{StreamRequest::Action::send, connection.id,
                        /*to=*/{}, connection.out, connection.is_open(), connection.is_lasting, connection.is_idle});
}

void Connections::refuse(Connection& connection, Refusal reason) {
  if (connection.is_inbound()) {
    ++s_.counters.streams_refused;
    report_refusal(connection, reason);
    if (!connection.is_draining) {
      append_refusal(reason, connection.out);
      send(connection);
    }
  }
  connection.refusal = reason;
  connection.refused_here = true;
  close(connection);
}

void Connections::report_refusal(const Connection& connection, Refusal reason) {
  // A machine that has taken over a member's address reaches itself when it dials that member. Only the two ends of one
  // connection have the same exporter, so a copy of this node is still reported.
  const auto is_dial_to_own_address = [&](const auto& entry) {
    const Connection& other = *entry.second;
    return !other.is_inbound() && other.exporter == connection.exporter && s_.self->body &&
           std::ranges::count(s_.self->body->endpoints, other.endpoint) != 0;
  };
  if (s_.silent || std::ranges::any_of(connections_, is_dial_to_own_address)) return;
  const auto left_out = notes_.admit(reason, s_.now);
  if (!left_out) return;
  Event e;
  e.kind = Event::Kind::peer_refused;
  e.endpoint = connection.endpoint;
  const Member* const peer = connection.is_open() ? s_.table.find(connection.peer.id) : nullptr;
  e.name = peer != nullptr ? std::string(peer->credential->credential.name) : connection.refused.name;
  e.refusal = reason;
  if (*left_out > 0) e.reason = "and " + std::to_string(*left_out) + " more since the last such line";
  s_.out.push(std::move(e));
}

void Connections::close(Connection& connection) {
  request(StreamRequest{StreamRequest::Action::close, connection.id, /*to=*/{}, /*bytes=*/{}});
  remove(connection);
}

void Connections::remove(Connection& connection) {
  charge_greeting(connection);
  if (connection.is_inbound_session()) session_use_.charge(s_.now, connection.peer.id, s_.now - connection.began);
  connection.stage = Connection::Stage::closed;
  removed_.push_back(std::move(connections_.extract(connection.id).mapped()));
  if (!connection.is_inbound() && connection.refusal == Refusal::unknown_authority && !connection.has_no_hellos) {
    // One of the two nodes may have missed a change of term.
    s_.effects.post(OtherAuthority{connection.endpoint});
  }
  if (connection.user != nullptr) connection.user->on_closed(connection);
}

// A user may dial or close other connections when it hears that one was closed, so the search starts again by id.
template <class Predicate>
void Connections::close_if(const Predicate& predicate) {
  for (auto it = connections_.begin(); it != connections_.end();) {
    const StreamId id = it->first;
    if (predicate(*it->second)) close(*it->second);
    it = connections_.upper_bound(id);
  }
}

void Connections::drop(const NodeId& peer) {
  close_if([&](const Connection& c) { return peer == s_.id() || (c.is_open() && c.peer.id == peer); });
}

bool Connections::is_forbidden(const Connection& connection) const noexcept {
  // A node that asks for an order sends no secret, and a thief may have switched the feature on to stop it.
  return connection.tls == Connection::Tls::classical && !is_open_while_silent_ &&
         has_all(cluster_features(s_), kPostQuantum);
}

void Connections::close_forbidden() {
  close_if([this](const Connection& connection) { return is_forbidden(connection); });
}

void Connections::on_timer() {
  if (s_.out.list().empty()) removed_.clear();  // otherwise an earlier machine may have sent on one of them
  close_if([&](const Connection& connection) { return s_.now >= connection.deadline; });
}

std::optional<Instant> Connections::next_deadline() const {
  std::optional<Instant> next;
  for (const auto& [id, connection] : connections_) {
    if (!next || connection->deadline < *next) next = connection->deadline;
  }
  return next;
}

}  // namespace quorumor
