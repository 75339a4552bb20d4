#include "services/sync/handshake.h"
#include "services/sync/ring_exchange.h"
#include "services/sync/session.h"

#include <algorithm>

namespace quorumor {
namespace {

// Is a probe's answer under an announcement that this node does not know?
bool shows_other_keys(const Keyring& ring, const std::vector<Rumor>& rumors) {
  return std::any_of(rumors.begin(), rumors.end(), [&](const Rumor& rumor) {
    return rumor.kind == RumorKind::announcement && !ring.knows(announcement_digest(rumor.content()));
  });
}

}  // namespace

Sessions::Sessions(const Needs& needs, Reaper& reaper, Intake& intake, FrameIntake& frames)
    : s_(needs), reaper_(reaper), intake_(intake), frames_(frames) {}
Sessions::~Sessions() = default;

bool Sessions::dial(const Endpoint& to, Purpose purpose, std::optional<Duration> deadline, bool last_probe) {
  const std::size_t most = s_.config.streams_max;
  std::size_t probes = 0, slow = 0;
  for (const auto& [id, session] : sessions_) {
    if (!session->inbound && session->endpoint == to) {
      const bool is_slow = s_.now - session->moved_at >= kSlow;
      if (purpose != Purpose::join || !is_slow || ++slow > 1) return false;
    }
    probes += !session->inbound && session->purpose == Purpose::probe ? 1 : 0;
  }
  const bool is_spare = purpose == Purpose::probe && !last_probe && sessions_.size() >= most / 2;
  if (s_.silent || sessions_.size() >= most || (is_spare && probes >= most / 8)) return false;
  auto session = std::make_unique<Session>();
  session->id = next_outbound_++;
  session->endpoint = to;
  session->purpose = purpose;
  session->cause = purpose == Purpose::join ? SyncCause::seed : SyncCause::digests;
  session->began = session->moved_at = s_.now;
  session->deadline = s_.now + std::min(deadline.value_or(s_.config.stream_deadline), s_.config.stream_deadline);
  StreamRequest request;
  request.action = StreamRequest::Action::dial;
  request.id = session->id;
  request.to = to;
  s_.out.push(request);
  ++s_.counters.streams_out;
  sessions_.emplace(session->id, std::move(session));
  return true;
}

std::optional<StreamId> Sessions::begin(const Endpoint& to, SyncCause cause) {
  if (!dial(to, cause == SyncCause::seed ? Purpose::join : Purpose::sync)) return std::nullopt;
  const StreamId id = next_outbound_ - 1;
  sessions_.at(id)->cause = cause;
  return id;
}

void Sessions::on_stream(StreamId id, const StreamEvent& event) {
  finished_.clear();
  auto found = sessions_.find(id);
  if (event.kind == StreamEvent::Kind::connected && found == sessions_.end() && (id & kInboundStream) != 0) {
    auto session = std::make_unique<Session>();
    session->id = id;
    session->inbound = true;
    session->endpoint = event.peer;
    session->began = session->moved_at = s_.now;
    session->deadline = s_.now + s_.config.stream_deadline;
    ++s_.counters.streams_in;
    found = sessions_.emplace(id, std::move(session)).first;
  }
  if (found == sessions_.end()) return;
  Session& session = *found->second;
  switch (event.kind) {
    case StreamEvent::Kind::connected:
      if (!session.advance(Step::connected)) return;
      session.exporter = event.exporter;
      if (session.inbound && (s_.silent || sessions_.size() > s_.config.streams_max)) {
        return refuse(session, Refusal::busy);
      }
      if (!session.inbound) {
        append_hello(session, session.purpose == Purpose::probe);
        send(session);
      }
      return;
    case StreamEvent::Kind::data: return on_data(session, event.data);
    case StreamEvent::Kind::drained:
      session.moved_at = s_.now;
      session.draining = false;
      wipe(session.out);
      session.out.clear();
      proceed(session);
      return;
    case StreamEvent::Kind::closed: session.turn = Turn::closed; return finish(session, false, std::nullopt);
  }
}

void Sessions::on_data(Session& session, Bytes data) {
  session.moved_at = s_.now;
  if (has_met(session.turn) && session.purpose != Purpose::probe) {
    s_.counters.sync_bytes_in += data.size();
    session.bytes_in += data.size();
  }
  for (;;) {
    const StreamReader::Next next = session.reader.next(data);
    switch (next.status) {
      case StreamReader::Status::need_more: return;
      case StreamReader::Status::bad_length: return refuse(session, Refusal::malformed);
      case StreamReader::Status::refusal: return finish(session, false, next.refusal);
      case StreamReader::Status::frame: break;
    }
    if (!on_frame(session, next.frame)) return;
  }
}

// False once the session has ended: it must not be touched again.
bool Sessions::on_frame(Session& session, Bytes frame) {
  if (!has_met(session.turn)) {  // nothing in a first frame is parsed before it has been opened
    const auto plain = open_first_frame(frame, s_.cluster, !session.inbound, session.exporter, session.first_frame);
    if (!plain) return refuse(session, Refusal::could_not_open), false;
    frame = *plain;
  }
  if (!decode_stream_message(frame, message_)) return refuse(session, Refusal::malformed), false;
  if (has_met(session.turn)) {
    if (!skip_unknown(session)) return false;
    if (message_.is_unknown) return true;
  }
  const bool is_hello = message_.kind == StreamKind::hello;
  if (is_hello && session.inbound && message_.hello.probe) session.purpose = Purpose::probe;  // as its client says
  const auto next = next_turn(session.turn, session.side(), step_of(message_.kind));
  if (!next) return refuse(session, Refusal::malformed), false;
  if (is_hello && !meet(session, message_.hello)) return false;
  // Its revocation may have come a moment ago, by this very stream.
  const Member* const peer = has_met(session.turn) ? s_.table.find(session.peer) : nullptr;
  if (peer != nullptr && is_revoked(*peer)) return refuse(session, Refusal::revoked), false;
  session.turn = *next;
  return apply(session);
}

// A message in its turn; `session.turn` is what follows from it.
bool Sessions::apply(Session& session) {
  if (session.turn == Turn::dismissed) return on_dismissal(session);
  switch (message_.kind) {
    case StreamKind::hello: return answer_hello(session, message_.hello), true;
    case StreamKind::ring: return on_ring(session);
    case StreamKind::rumors: return on_rumors(session, message_.rumors);
    case StreamKind::belief:
      if (++session.records > kRecordsMax) return refuse(session, Refusal::malformed), false;
      on_belief(session, message_.belief);
      return true;
    case StreamKind::tree: return on_tree(session);
    case StreamKind::done:
    case StreamKind::over: return on_done(session);
  }
  return false;
}

// The client of a sync tells its core afterwards, on this very stream. All others have told theirs, or never do.
void Sessions::on_belief(Session& session, const Belief& belief) {
  const Member* const peer = s_.table.find(session.peer);
  if (peer == nullptr) return;
  const bool owes_core = intake_.on_belief(*peer, belief) != WayBack::Answer::nothing;
  session.owes_core = owes_core && session.side() != Side::client;
}

// What this side does of itself, once the driver has sent what it was given.
bool Sessions::proceed(Session& session) {
  if (session.draining) return true;
  if (session.turn == Turn::telling) {
    if (is_peer_too_old(session)) return refuse(session, Refusal::unknown_version), false;
    send_next_chunk(session);
  }
  if (session.turn != Turn::closing || session.draining) return true;
  return finish(session, true, std::nullopt), false;
}

// A server whose client is revoked shows it that record instead of a hello: the one thing that needs no sender.
bool Sessions::on_dismissal(Session& session) {
  if (!is_shown_revocation(message_)) return refuse(session, Refusal::malformed), false;
  for (const Rumor& rumor : message_.rumors) intake_.take(rumor);
  return true;
}

// Has the peer proven who it is? If not, it is refused.
bool Sessions::meet(Session& session, const Hello& hello) {
  // Without them the credential may mean nothing. They bear an authority's signature themselves, so they are taken
  // whatever becomes of the rest.
  for (const Bytes record : hello.endorsements) intake_.take({RumorKind::endorsement, record, {}});
  const auto credential = check_hello(s_, hello, !session.inbound, session.exporter);
  if (!credential) {
    if (session.inbound && credential.error() == Refusal::revoked) {
      const auto shown = show_revocation(s_, hello, session.exporter);
      if (shown) append_first_frame(*shown, s_.cluster, true, session.exporter, session.out);
    }
    session.refused = refused_server(s_, hello, credential.error());
    return refuse(session, credential.error()), false;
  }
  const NodeId& peer = credential.value().credential.id;
  if (session.inbound && !admits(session, peer)) return refuse(session, Refusal::busy), false;
  session.peer = peer;
  session.peer_features = supported_features(hello.version_max, hello.features);
  return true;
}

// A probe ends with its answer: it keeps no place, and may decide about a death.
bool Sessions::admits(const Session& session, const NodeId& peer) {
  const Member* const member = s_.table.find(peer);
  if (member == nullptr || session.purpose == Purpose::probe) return true;
  if (!s_.quotas.take(s_.now, *member, Channel::syncs)) return false;
  make_room_for(peer);
  return true;
}

void Sessions::make_room_for(const NodeId& peer) {
  Session* oldest = nullptr;  // ids rise
  std::size_t held = 0;
  for (const auto& [id, session] : sessions_) {
    if (!session->inbound || !has_met(session->turn) || session->peer != peer) continue;
    if (held++ == 0) oldest = session.get();
  }
  if (held >= kOfPeerMost) finish(*oldest, false, std::nullopt);
}

void Sessions::answer_hello(Session& session, const Hello& hello) {
  session.reader.set_cap(limits::kStreamMessage);
  session.deadline = s_.now + s_.config.sync_deadline;
  s_.floors.readmit(session.peer);
  intake_.take({RumorKind::credential, hello.credential, {}});
  if (!is_peer_too_old(session)) intake_.on_stream_of(session.peer);
  if (!session.inbound) return;
  session.tells_all = hello.wants_all;
  append_hello(session, hello.probe);
  if (session.turn == Turn::answered) return answer_probe(session);
  send_next_chunk(session);
}

void Sessions::append_hello(Session& session, bool probe) {
  StreamMessage hello = make_hello(s_, session.inbound, session.exporter, probe);
  hello.hello.wants_all = !session.inbound && !probe && s_.table.size() == 1;
  append_first_frame(hello, s_.cluster, session.inbound, session.exporter, session.out);
}

// Of two that authenticate, whoever holds a ring gives it: a server that has lost its own takes its client's. Whatever
// it is told so, unasked, is as good as what a joiner is told by the member that it dials: accept_ring judges both.
bool Sessions::on_ring(Session& session) {
  if (session.turn == Turn::closing) {  // a probe's server has none, and can open no datagram
    session.needs_ring = message_.ring.entries.empty();
    return finish(session, false, std::nullopt), false;
  }
  if (std::exchange(session.was_given_ring, true)) return refuse(session, Refusal::malformed), false;
  if (!message_.ring.entries.empty()) session.peer_has_ring = true;
  if (!accept_ring(s_, message_.ring, session.peer)) return refuse(session, Refusal::malformed), false;
  return true;
}

bool Sessions::on_rumors(Session& session, const std::vector<Rumor>& rumors) {
  session.records += rumors.size();
  if (session.records > kRecordsMax) return refuse(session, Refusal::malformed), false;
  for (const Rumor& rumor : rumors) {
    const bool may_have_old_key = session.old_keys < kForgedMost;  // else such a record is dropped unread
    s_.has_met_old_key = !may_have_old_key;
    const IntakeResult result = frames_.take(session.peer, rumor);
    if (may_have_old_key && s_.has_met_old_key) ++session.old_keys;
    if (result == IntakeResult::forged) note_forged(session, rumor);
    if (session.forged > kForgedMost) return refuse(session, Refusal::malformed), false;
    if (rumor.kind == RumorKind::event && session.peer_events.size() < EventStore::kMost) {
      session.peer_events.push_back(event_digest(session.tree_key, rumor.record));  // so it is not sent back
    }
    if (rumor.kind != RumorKind::core) continue;
    if (result == IntakeResult::known) on_known_core(session, rumor);
    if (result == IntakeResult::accepted) ++session.learned;
  }
  if (session.turn != Turn::closing) return true;
  session.shows_other_keys = shows_other_keys(s_.ring, rumors);  // a probe's answer ends with its claim
  return finish(session, true, std::nullopt), false;
}

// It costs the peer's reputation, as in a datagram (defense/sampling/member_sampler.h).
void Sessions::note_forged(Session& session, const Rumor& rumor) {
  session.forged += rumor.kind == RumorKind::proof ? kChecksOfProof : 1;
  if (const Member* const peer = s_.table.find(session.peer)) s_.quotas.take(s_.now, *peer, Channel::forgeries);
}

// A TLS session with its address proves an endpoint that the peer claims.
void Sessions::note_peer_address(Session& session) {
  Member* peer = s_.table.find(session.peer);
  if (peer == nullptr || !peer->body || s_.contacts[*peer].proven) return;
  for (const Endpoint& claimed : peer->body->endpoints) {
    const bool same_address = claimed.family == session.endpoint.family && claimed.address == session.endpoint.address;
    if (session.inbound ? same_address : claimed == session.endpoint) {
      s_.contacts.own(*peer).proven = claimed;
      return;
    }
  }
}

void Sessions::send(Session& session) {
  StreamRequest request;
  request.action = StreamRequest::Action::send;
  request.id = session.id;
  request.bytes = session.out;
  request.authenticated = has_met(session.turn);
  if (has_met(session.turn) && session.purpose != Purpose::probe) {
    s_.counters.sync_bytes_out += session.out.size();
    session.bytes_out += session.out.size();
  }
  session.draining = true;
  s_.out.push(request);
}

void Sessions::refuse(Session& session, Refusal reason) {
  if (session.inbound) {
    ++s_.counters.streams_refused;
    tell_refusal(session, reason);
    if (!session.draining) {
      append_refusal(reason, session.out);
      send(session);
    }
  }
  session.refused_by_us = !session.inbound;
  session.refused_for = reason;
  finish(session, false, session.inbound ? std::optional<Refusal>{} : reason);
}

void Sessions::tell_refusal(const Session& session, Refusal reason) {
  if (s_.silent) return;
  const auto left_out = notes_.admit(reason, s_.now);
  if (!left_out) return;
  Event e;
  e.kind = Event::Kind::peer_refused;
  e.endpoint = session.endpoint;
  const Member* const peer = has_met(session.turn) ? s_.table.find(session.peer) : nullptr;
  e.name = peer != nullptr ? std::string(peer->credential->credential.name) : session.refused.name;
  e.refusal = reason;
  if (*left_out > 0) e.reason = "and " + std::to_string(*left_out) + " more since the last such line";
  s_.out.push(std::move(e));
}

void Sessions::finish(Session& session, bool succeeded, std::optional<Refusal> refusal) {
  if (session.turn != Turn::closed) {  // else the driver knows
    StreamRequest request;
    request.action = StreamRequest::Action::close;
    request.id = session.id;
    s_.out.push(request);
  }
  report(session, succeeded, refusal);
  const bool synced = succeeded && session.purpose != Purpose::probe;
  if (synced) ++s_.counters.syncs;
  if (synced) confirm_alike(session);
  // Who has no ring has seen nothing of the cluster either: another side of the story is still missing.
  if (synced && session.peer_has_ring) s_.note_synced(session.peer);
  if (!session.inbound || synced) {
    s_.effects.post(StreamEnded{session.endpoint, session.purpose, succeeded, refusal, session.peer, session.inbound,
                                session.refused_by_us, session.peer_has_ring, session.needs_ring,
                                session.shows_other_keys, session.refused.name, session.refused.clocks});
  }
  if (succeeded && session.owes_core) s_.effects.post(SyncWished{session.peer});
  const auto found = sessions_.find(session.id);
  finished_.push_back(std::move(found->second));
  sessions_.erase(found);
}

std::size_t Sessions::count_with(const NodeId& peer) const noexcept {
  std::size_t n = 0;
  for (const auto& [id, session] : sessions_) n += has_met(session->turn) && session->peer == peer ? 1 : 0;
  return n;
}

void Sessions::drop(const NodeId& peer) {
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    Session& session = *it->second;
    ++it;  // finish erases the session's own entry
    if (peer == s_.id() || (has_met(session.turn) && session.peer == peer)) finish(session, false, std::nullopt);
  }
}

void Sessions::on_timer() {
  finished_.clear();
  for (auto it = sessions_.begin(); it != sessions_.end();) {
    Session& session = *it->second;
    ++it;  // finish erases the session's own entry
    if (s_.now >= session.deadline) finish(session, false, std::nullopt);
  }
}

std::optional<Instant> Sessions::next_deadline() const {
  std::optional<Instant> next;
  for (const auto& [id, session] : sessions_) {
    if (!next || session->deadline < *next) next = session->deadline;
  }
  return next;
}

}  // namespace quorumor
