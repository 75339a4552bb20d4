#include "services/sync/sessions.h"

#include "membership/load/overload.h"
#include "services/events/sync_progress.h"
#include "services/sync/own_part.h"
#include "services/sync/ring_exchange.h"
#include "services/sync/turns.h"
#include "services/sync/witnesses.h"

#include <algorithm>

namespace quorumor {
namespace {

// Is a probe's answer under an announcement that this node does not know?
bool shows_other_keys(const Keyring& ring, const std::vector<Rumor>& rumors) {
  return std::any_of(rumors.begin(), rumors.end(), [&](const Rumor& rumor) {
    return rumor.kind == RumorKind::announcement && !ring.knows(announcement_digest(rumor.content()));
  });
}

bool is_claim_of(const Rumor& rumor, const NodeId& member) {
  if (rumor.kind != RumorKind::core) return false;
  const auto core = decode_core(rumor.content());
  return core && core.value().id == member;
}

// True for the last claim of a member that the peer omits, unless it is a leave.
bool is_claim_of_departed(const Rumor& rumor, const std::optional<Reconciliation>& known) {
  if (rumor.kind != RumorKind::core || !known) return false;
  const auto core = decode_core(rumor.content());
  return core && !core.value().leaving && known->is_denied(id_prefix(core.value().id));
}

// One sync of a peer's budget stays free, because dials take unequal times. A search for epochs can last minutes, so it
// leaves most of the burst to other syncs, and to this node's next process.
constexpr std::uint32_t kSyncsSpared = 1, kSyncsSparedBySearch = 5;

// True if the peer's budget has room for another sync, and for `spared` more.
bool has_sync_budget(const SessionLog& log, const Endpoint& to, Instant now, std::uint32_t spared = kSyncsSpared) {
  Gcra spent;
  for (const SyncReport& past : log.all()) {
    if (past.cause != SyncCause::peer && past.endpoint == to && past.peer != NodeId{})
      spent.take(past.began, budgets::kSyncs);
  }
  return spent.allows(now, budgets::kSyncs, 1 + spared);
}

}  // namespace

struct Sessions::Session {
  Session(Connection& on, Purpose of, SyncCause because) : connection(on), purpose(of), cause(because) {}

  const NodeId& peer() const noexcept { return connection.peer.id; }  // NodeId{} until it has authenticated
  Side side() const noexcept {
    if (purpose == Purpose::probe) return connection.is_inbound() ? Side::probed : Side::probing;
    return connection.is_inbound() ? Side::server : Side::client;
  }

  Connection& connection;
  Purpose purpose;
  SyncCause cause;
  Turn turn = first_turn(side());
  Comparison comparison;
  std::optional<OwnPart> part;  // set once this side's first part has begun
  bool tells_all = false;       // the client knows no member but itself
  Instant listed_at;            // when this side's first part began
  bool peer_describes = false;  // in this turn of the peer's
  std::size_t turns = 0;        // the peer's, that are over
  std::size_t records = 0;      // records and digests taken from the peer
  std::size_t forged = 0;       // of those, records with a bad signature
  std::size_t old_keys = 0;     // and those that do not verify and name a former key (signed_by.h)
  bool was_given_ring = false;  // by the peer: once is enough
  bool has_claimed = false;     // the peer has told its own claim; an honest one does so once

  std::optional<Digest> unwitnessed;  // an announcement in the peer's ring for which this node seeks witnesses
  std::size_t witness_records = 0;    // requests or testimonies that the peer has sent

  // Findings that are reported when the session ends (StreamEnded, SyncReport).
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::size_t learned = 0;
  bool succeeded = false;
  bool peer_has_ring = false;     // the peer has sent a ring with at least one epoch
  bool needs_ring = false;        // a probed server has no ring
  bool owes_core = false;         // the peer suspects this node, and this stream does not send it this node's core
  bool shows_other_keys = false;  // a probe found an epoch that this node does not know
};

Sessions::Sessions(const Needs& needs, Connections& connections, Reaper& reaper, Intake& intake, FrameIntake& frames)
    : s_(needs), connections_(connections), reaper_(reaper), intake_(intake), frames_(frames) {
  connections.add_user(*this);
}
Sessions::~Sessions() = default;

// --- the beginning -------------------------------------------------------------------------------------------------

Sessions::Session& Sessions::add(Connection& connection, Purpose purpose, SyncCause cause) {
  if (purpose != Purpose::probe) s_.services.get<SyncProgress>().on_begun();
  return *sessions_.emplace(connection.id, std::make_unique<Session>(connection, purpose, cause)).first->second;
}

bool Sessions::dial(const Endpoint& to, Purpose purpose, std::optional<Duration> deadline, bool last_probe) {
  if (purpose == Purpose::sync && !has_sync_budget(log_, to, s_.now)) return false;
  const std::size_t most = s_.config.streams_max;
  std::size_t probes = 0, slow = 0;
  for (const auto& [id, session] : sessions_) {
    if (session->connection.is_inbound()) continue;
    if (session->connection.endpoint == to) {
      const bool is_slow = s_.now - session->connection.moved_at >= kSlow && !s_.services.get<Overload>().is_crowded();
      if (purpose != Purpose::join || !is_slow || ++slow > 1) return false;
    }
    probes += session->purpose == Purpose::probe ? 1 : 0;
  }
  const bool is_spare = purpose == Purpose::probe && !last_probe && connections_.size() >= most / 2;
  // A sync seeks a member, by any path. A join seeks an address, so its tunnel must lead to that very address.
  const auto is_reached_elsewhere = [&](const Member* member) {
    return member->is_live() && endpoint_of(s_, *member) == to && s_.contacts[*member].proven != to;
  };
  const bool may_tunnel = purpose == Purpose::sync ||
                          (purpose == Purpose::join && std::ranges::none_of(s_.table.all(), is_reached_elsewhere));
  Connection* const connection = is_spare && probes >= most / 8 ? nullptr : connections_.dial(to, *this, may_tunnel);
  if (connection == nullptr) return false;
  if (deadline) connection->deadline = std::min(connection->deadline, s_.now + *deadline);
  add(*connection, purpose, purpose == Purpose::join ? SyncCause::seed : SyncCause::digests);
  return true;
}

std::optional<StreamId> Sessions::begin(const Endpoint& to, SyncCause cause) {
  if (cause == SyncCause::epochs && !has_sync_budget(log_, to, s_.now, kSyncsSparedBySearch)) return std::nullopt;
  if (!dial(to, cause == SyncCause::seed ? Purpose::join : Purpose::sync)) return std::nullopt;
  const auto& [id, session] = *std::prev(sessions_.lower_bound(kInboundStream));  // the newest dial
  session->cause = cause;
  return id;
}

void Sessions::on_connected(Connection& connection) {
  Hello wishes;
  Session& session = *sessions_.at(connection.id);
  wishes.probe = session.purpose == Purpose::probe;
  session.tells_all = wishes.wants_all = !wishes.probe && s_.table.size() == 1;
  connections_.append_hello(connection, wishes);
  connections_.send(connection);
}

// A probe ends with its answer: it keeps no place, and may decide about a death.
bool Sessions::admits(const Credential& peer, const Hello& hello) {
  const Member* const member = s_.table.find(peer.id);
  if (member == nullptr || hello.probe) return true;
  return s_.quotas.take(s_.now, *member, Channel::syncs);
}

void Sessions::on_open(Connection& connection, const Hello& hello) {
  connection.deadline = s_.now + s_.config.sync_deadline;
  if (!connection.is_inbound()) return;
  Session& session = add(connection, hello.probe ? Purpose::probe : Purpose::join, SyncCause::peer);
  session.tells_all = hello.wants_all;
  Hello wishes;
  wishes.probe = hello.probe;
  connections_.append_hello(connection, wishes);
  if (!hello.probe) return send_next_chunk(session);
  connection.deadline = s_.now + s_.config.stream_deadline;
  append_probe_answer(s_, session.peer(), connection.out);
  connections_.send(connection);  // the client closes
}

std::size_t Sessions::count_with(const NodeId& peer) const noexcept {
  const auto is_with_peer = [&](const auto& entry) { return entry.second->peer() == peer; };
  return static_cast<std::size_t>(std::count_if(sessions_.begin(), sessions_.end(), is_with_peer));
}

// --- the peer's turn -----------------------------------------------------------------------------------------------

void Sessions::on_frame(Connection& connection, Bytes frame) {
  Session& session = *sessions_.at(connection.id);
  if (!decode_stream_message(frame, message_)) return refuse(session);
  // What the decoder has skipped costs the peer only its share of kRecordsMax.
  const std::size_t unknown_frames = message_.is_unknown ? 1 : 0;
  s_.counters.unknown_stream_frames += unknown_frames;
  s_.counters.unknown_rumors += message_.skipped;
  session.records += unknown_frames + message_.skipped;
  if (session.records > kRecordsMax) return refuse(session);
  if (message_.is_unknown) return;
  const auto next = next_turn(session.turn, message_.kind);
  if (!next) return refuse(session);
  // Its revocation may have come a moment ago, by this very stream.
  const Member* const peer = s_.table.find(session.peer());
  if (peer != nullptr && is_revoked(*peer)) return refuse(session, Refusal::revoked);
  session.turn = *next;
  switch (message_.kind) {
    case StreamKind::hello: return;  // never in turn
    case StreamKind::ring: return on_ring(session);
    case StreamKind::rumors: return on_rumors(session, message_.rumors);
    case StreamKind::belief: return on_belief(session, message_.belief);
    case StreamKind::tree: return on_tree(session);
    case StreamKind::done:
    case StreamKind::over: return on_done(session);
  }
}

// The client of a sync tells its core afterwards, on this very stream. All others have told theirs, or never do.
void Sessions::on_belief(Session& session, const Belief& belief) {
  if (++session.records > kRecordsMax) return refuse(session);
  const Member* const peer = s_.table.find(session.peer());
  if (peer == nullptr) return;
  const bool owes_core = intake_.on_belief(*peer, belief) != WayBack::Answer::nothing;
  session.owes_core = owes_core && session.side() != Side::client;
}

// Of two that authenticate, whoever holds a ring gives it: a server that has lost its own takes its client's. Whatever
// it is told so, unasked, is as good as what a joiner is told by the member that it dials: accept_ring judges both.
void Sessions::on_ring(Session& session) {
  if (session.turn == Turn::closing) {  // a probe's server has none, and can open no datagram
    session.needs_ring = message_.ring.entries.empty();
    return connections_.close(session.connection);
  }
  if (std::exchange(session.was_given_ring, true)) return refuse(session);
  if (!message_.ring.entries.empty()) session.peer_has_ring = true;
  if (!accept_ring(s_, message_.ring, session.peer())) return refuse(session);
  session.unwitnessed = lacks_witnesses(s_, message_.ring);
}

// False for a record of another kind. A client may send one request, and a server the testimonies of one poll.
bool Sessions::take_witness_record(Session& session, const Rumor& rumor) {
  if (rumor.kind != kTestimonyRequestRecord && rumor.kind != kTestimonyRecord) return false;
  Witnesses& witnesses = s_.services.get<Witnesses>();
  const std::size_t count = ++session.witness_records;
  if (rumor.kind == kTestimonyRequestRecord && session.side() == Side::server && count == 1)
    witnesses.on_request_record(session.peer(), rumor.record);
  if (rumor.kind == kTestimonyRecord && session.side() == Side::client && count <= Witnesses::kPolledMax)
    witnesses.on_testimony_record(rumor.record);
  return true;
}

void Sessions::on_rumors(Session& session, const std::vector<Rumor>& rumors) {
  session.records += rumors.size();
  if (session.records > kRecordsMax) return refuse(session);
  Comparison& comparison = session.comparison;
  for (const Rumor& rumor : rumors) {
    if (take_witness_record(session, rumor)) continue;
    const bool is_repeated = is_claim_of(rumor, session.peer()) && std::exchange(session.has_claimed, true);
    if (is_repeated && !s_.quotas.is_lifted()) continue;
    const bool may_have_old_key = session.old_keys < kForgedMost;  // else such a record is dropped unread
    s_.has_met_old_key = !may_have_old_key;
    const bool is_departed = is_claim_of_departed(rumor, comparison.differences);
    const IntakeResult result = is_departed ? intake_.take_departed(rumor) : frames_.take(session.peer(), rumor);
    if (may_have_old_key && s_.has_met_old_key) ++session.old_keys;
    if (result == IntakeResult::forged) note_forged(session, rumor);
    if (session.forged > kForgedMost) return refuse(session);
    if (rumor.kind == RumorKind::event && comparison.peer_events.size() < event_store_.capacity()) {
      comparison.peer_events.push_back(comparison.event_digest(rumor.record));  // so it is not sent back
    }
    if (rumor.kind != RumorKind::core) continue;
    if (result == IntakeResult::known) on_known_core(session, rumor);
    if (result == IntakeResult::accepted) ++session.learned;
  }
  if (session.turn != Turn::closing) return;
  session.shows_other_keys = shows_other_keys(s_.ring, rumors);  // a probe's answer ends with its claim
  succeed(session);
}

// The peer has told a claim that is no news here. Either it lacks what this node has of the member: a newer claim, or
// that it is gone and forgotten. Or it objects: it holds a member for alive that this node omits.
void Sessions::on_known_core(Session& session, const Rumor& rumor) {
  const auto core = decode_core(rumor.content());
  std::optional<Reconciliation>& known = session.comparison.differences;
  if (!known || !core || core.value().id == s_.id()) return;
  const std::uint64_t id = id_prefix(core.value().id);
  Member* const member = s_.table.find(core.value().id);
  if (member == nullptr) {
    if (s_.floors.find(core.value().id) != nullptr) known->deny(id);
  } else if (member->core && core.value().at < member->core->core.at) {
    known->tell(id);
  } else if (known->omits(id)) {
    reaper_.on_objection(*member);
  }
}

// It costs the peer's reputation, as in a datagram (defense/sampling/member_sampler.h).
void Sessions::note_forged(Session& session, const Rumor& rumor) {
  session.forged += rumor.kind == RumorKind::proof ? kChecksOfProof : 1;
  if (const Member* const peer = s_.table.find(session.peer())) s_.quotas.take(s_.now, *peer, Channel::forgeries);
}

void Sessions::on_tree(Session& session) {
  const std::vector<std::uint64_t>& events = message_.tree.events;
  std::vector<std::uint64_t>& peer_events = session.comparison.peer_events;
  session.records += message_.tree.entries() - events.size();
  if (session.records > kRecordsMax) return refuse(session);
  if (!message_.tree.branches.empty()) session.peer_describes = true;
  if (peer_events.size() + events.size() > 2 * event_store_.capacity()) return refuse(session);
  peer_events.insert(peer_events.end(), events.begin(), events.end());
  if (!differences(session).take(message_.tree)) return refuse(session);
  settle_omitted(session);
}

Reconciliation& Sessions::differences(Session& session) {
  Comparison& comparison = session.comparison;
  if (!comparison.differences) {
    keyed_hash(comparison.tree_key, session.connection.exporter, "quorumor digest tree", {});
    comparison.differences.emplace(DigestTree(leaves_of(s_.table, comparison.tree_key, s_.id(), session.peer())));
  }
  return *comparison.differences;
}

// Of the members that one side shows and the other holds for gone (membership/state/reaper.h).
void Sessions::settle_omitted(Session& session) {
  Reconciliation& known = differences(session);
  for (const std::uint64_t id : known.denied()) {
    Member* const member = s_.table.find_prefix(id);
    if (member != nullptr && !reaper_.agrees(*member)) known.tell(id);
  }
  // A peer that shows whom this node has forgotten is asked for its claim, which may be newer, and told that it is
  // gone.
  const TreeView& tree = message_.tree;
  std::size_t listed = 0, digest = 0;
  for (const TreeView::Branch& branch : tree.branches) {
    if (branch.below == 0) {
      for (std::size_t i = 0; i < branch.members; ++i) {
        const std::uint64_t id = tree.ids[listed + i];
        const bool is_shown = tree.digests[digest + i] != DigestTree::kOmitted;
        if (is_shown && s_.floors.has_prefix(id) && s_.table.find_prefix(id) == nullptr) known.deny(id);
      }
      listed += branch.members;
    }
    digest += branch.digests();
  }
}

void Sessions::on_done(Session& session) {
  note_peer_address(session.connection);
  if (session.turn == Turn::closing) return succeed(session);  // the peer has read everything
  if (++session.turns > kTurnsMost) return refuse(session);
  session.comparison.is_peer_told = !std::exchange(session.peer_describes, false);
  // Clients that join at the same time are missing from each other's lists. A crowd does not gossip their records, so
  // there the server gets a second turn. Of any two newcomers, the later one then knows the other, and pings it.
  if (session.tells_all && session.turns == 1) {
    if (session.part) {
      session.part->add_newcomers(session.listed_at);
    } else if (!s_.joined && s_.services.get<Overload>().is_crowded()) {
      session.comparison.is_peer_told = false;
    }
  }
  proceed(session);
}

// A TLS session with its address proves an endpoint that the peer claims.
void Sessions::note_peer_address(const Connection& connection) {
  Member* peer = s_.table.find(connection.peer.id);
  if (peer == nullptr || !peer->body || s_.contacts[*peer].proven) return;
  const Endpoint& seen = connection.endpoint;
  for (const Endpoint& claimed : peer->body->endpoints) {
    const bool same_address = claimed.family == seen.family && claimed.address == seen.address;
    if (connection.is_inbound() ? same_address : claimed == seen) {
      s_.contacts.own(*peer).proven = claimed;
      return;
    }
  }
}

// --- this side's turn ----------------------------------------------------------------------------------------------

void Sessions::on_drained(Connection& connection) { proceed(*sessions_.at(connection.id)); }

// What this side does of itself, once the driver has sent what it was given.
void Sessions::proceed(Session& session) {
  if (session.connection.is_draining) return;
  if (session.turn == Turn::closing) return succeed(session);
  if (session.turn != Turn::telling) return;
  // A feature may have been switched on since the peer's hello.
  if (!connections_.has_features(session.connection)) return refuse(session, Refusal::unknown_version);
  send_next_chunk(session);
}

void Sessions::append_witness_records(Session& session) {
  Connection& connection = session.connection;
  Witnesses& witnesses = s_.services.get<Witnesses>();
  if (connection.is_inbound()) return witnesses.append_testimonies(session.peer(), connection.out);
  if (session.unwitnessed) witnesses.append_request(*session.unwitnessed, connection.out);
}

void Sessions::send_next_chunk(Session& session) {
  Connection& connection = session.connection;
  if (!session.part) {
    session.part.emplace(s_, intake_, event_store_, events_sent_, session.comparison, session.peer());
    session.listed_at = s_.now;
    session.part->begin(session.tells_all && connection.is_inbound(), connection.tls == Connection::Tls::hybrid,
                        connection.out);
    append_witness_records(session);
    if (connection.is_inbound() && !session.tells_all) differences(session).begin();
  }
  if (const auto end = session.part->append_chunk(connection.out)) {
    session.turn = *end == StreamKind::over ? Turn::closing : Turn::listening;
  }
  connections_.send(connection);
}

void Sessions::on_traffic(Connection& connection, std::size_t bytes_in, std::size_t bytes_out) {
  Session& session = *sessions_.at(connection.id);
  if (session.purpose == Purpose::probe) return;
  s_.counters.sync_bytes_in += bytes_in;
  s_.counters.sync_bytes_out += bytes_out;
  session.bytes_in += bytes_in;
  session.bytes_out += bytes_out;
}

// --- the end -------------------------------------------------------------------------------------------------------

void Sessions::refuse(Session& session, Refusal reason) { connections_.refuse(session.connection, reason); }

void Sessions::succeed(Session& session) {
  session.succeeded = true;
  connections_.close(session.connection);
}

void Sessions::on_closed(Connection& connection) {
  const auto ended = sessions_.extract(connection.id);
  const Session& session = *ended.mapped();
  if (session.purpose != Purpose::probe) report(session);
  const bool synced = session.succeeded && session.purpose != Purpose::probe;
  if (synced) ++s_.counters.syncs;
  if (synced) confirm_alike(session);
  // Who has no ring has seen nothing of the cluster either: another side of the story is still missing.
  if (synced && session.peer_has_ring) {
    s_.note_synced(session.peer());
    s_.services.get<SyncProgress>().on_synced(session.peer());
  }
  if (session.purpose != Purpose::probe) s_.services.get<SyncProgress>().on_ended();
  if (!connection.is_inbound() || synced) {
    s_.effects.post(StreamEnded{connection.endpoint, session.purpose, session.succeeded, connection.refusal,
                                session.peer(), connection.is_inbound(), connection.refused_here, session.peer_has_ring,
                                session.needs_ring, session.shows_other_keys, connection.refused.name,
                                connection.refused.clocks, connection.began});
  }
  if (session.succeeded && session.owes_core) s_.effects.post(SyncWished{session.peer()});
}

// What both sides hold is as good as told. So a restarted node hears that its snapshot's members are known.
void Sessions::confirm_alike(const Session& session) {
  if (!session.comparison.differences) return;
  for (const std::uint64_t id : session.comparison.differences->alike()) {
    const Member* const member = s_.table.find_prefix(id);
    if (member == nullptr || member->state != MemberState::unknown || !member->core) continue;
    intake_.take({RumorKind::core, member->core->record, {}});
  }
}

void Sessions::report(const Session& session) {
  const Connection& connection = session.connection;
  SyncReport out;
  out.stream = connection.id;
  out.cause = session.cause;
  out.peer = session.peer();
  const Member* const peer = s_.table.find(session.peer());
  if (peer != nullptr) out.name = peer->credential->credential.name;
  out.endpoint = connection.endpoint;
  out.began = connection.began;
  out.ended = s_.now;
  out.bytes_in = session.bytes_in;
  out.bytes_out = session.bytes_out;
  out.told = session.part ? session.part->members_told() : 0;
  out.learned = session.learned;
  out.rounds = session.turns;
  out.succeeded = session.succeeded;
  out.refusal = connection.refusal;
  out.refused_here = connection.refused_here;
  log_.add(std::move(out));
}

}  // namespace quorumor
