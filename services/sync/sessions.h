// Joins, syncs and probes on authenticated connections (docs/protocol/gossip.md). After the hellos come the server's
// revocations, ring, both members' claims as it holds them, and its tree of members; then the same from the client, and
// in turns only what differs (reconciliation.h). So the client knows its own past (the floors that others hold for it)
// before it sends its own claim. A client that knows no member but itself is told all at once. Either side may lack a
// ring and take the other's, so a wiped node is let in whichever side dials.
//
// This class takes what the peer sends. A table defines which side may send what, and when (turns.h), and OwnPart
// builds what this side sends.
//
// A member may begin a sync as often as Channel::syncs allows.
//
// Bounds: kRecordsMax records and digests, kTurnsMost turns and `sync_deadline` per session. A session holds 16 bytes
// for each member while it compares, and 16 for each live event.
#pragma once

#include "membership/intake/frame_intake.h"
#include "membership/parts/stream_prober.h"
#include "membership/streams/connections.h"
#include "services/events/events.h"
#include "services/sync/session_log.h"

#include <map>

namespace quorumor {

class Reconciliation;

class Sessions final : public StreamProber, private ConnectionUser {
 public:
  static constexpr std::size_t kRecordsMax = 8 * kLinksMax;  // taken from one peer in one session
  // Of those records, how many may have a bad signature. (A datagram is abandoned at the first one, since no honest
  // member passes on what it has not verified.) A whole member list may contain some: records of members that have
  // other keys since, or whose authority's endorsement is not held here.
  static constexpr std::size_t kForgedMost = 256;
  static constexpr std::size_t kChecksOfProof = 64;  // what it costs to find that a proof proves nothing
  static constexpr Duration kSlow = 2s;
  // Of each side. Two full tables need 4: each turn goes one digit deeper at least, and ids are random.
  static constexpr std::size_t kTurnsMost = 10;

  using Purpose = StreamPurpose;

  using Needs = quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsAuthorities, ReadsSelf, UsesRing, UsesTable,
                                UsesContacts, ReadsFloors, ReadsVerdicts, UsesQuotas, UsesQueue, UsesCounters,
                                ReadsJoined, UsesSyncs, UsesGrafts, UsesPace, UsesProvisional, UsesForeign, UsesOutputs,
                                UsesEffects, UsesOldKey, ReadsSoftware, ReadsServices, ReadsAddresses>;

  Sessions(const Needs& needs, Connections& connections, Reaper& reaper, Intake& intake, FrameIntake& frames);
  ~Sessions();

  // False at the limit, or if a session to `to` is in progress; but a join on which nothing has moved for kSlow
  // gets a second one beside it. Why: where many packets are lost, TCP waits twice as long after each loss, and a new
  // connection begins with the shortest wait. `deadline`: for the peer to authenticate; the configured one if empty.
  // Probes leave half of the streams to other uses, but some streams are reserved for probes. A last probe may use any
  // stream, because its failure decides whether a member is declared dead.
  bool dial(const Endpoint& to, Purpose purpose, std::optional<Duration> deadline = std::nullopt,
            bool last_probe = false);
  bool dial_probe(const Endpoint& to, Duration deadline, bool is_last) override {
    return dial(to, Purpose::probe, deadline, is_last);
  }
  // Dials for a join (SyncCause::seed) or a sync. Returns the stream under which `log` will have its report; empty as
  // `dial` is false.
  std::optional<StreamId> begin(const Endpoint& to, SyncCause cause);
  const Needs& state() const noexcept { return s_; }
  const SessionLog& log() const noexcept { return log_; }
  std::size_t count_with(const NodeId& peer) const noexcept;  // authenticated ones

 private:
  struct Session;
  bool serves(const Hello& hello) const override { return !hello.channels && !hello.watch; }
  bool admits(const Credential& peer, const Hello& hello) override;
  void on_connected(Connection& connection) override;
  void on_open(Connection& connection, const Hello& hello) override;
  void on_frame(Connection& connection, Bytes frame) override;
  void on_drained(Connection& connection) override;
  void on_traffic(Connection& connection, std::size_t bytes_in, std::size_t bytes_out) override;
  void on_closed(Connection& connection) override;

  Session& add(Connection& connection, Purpose purpose, SyncCause cause);
  void on_belief(Session& session, const Belief& belief);
  void on_ring(Session& session);
  void on_rumors(Session& session, const std::vector<Rumor>& rumors);
  bool take_witness_record(Session& session, const Rumor& rumor);
  void append_witness_records(Session& session);
  void on_known_core(Session& session, const Rumor& rumor);
  void note_forged(Session& session, const Rumor& rumor);
  void on_tree(Session& session);
  Reconciliation& differences(Session& session);
  void settle_omitted(Session& session);
  void on_done(Session& session);
  void note_peer_address(const Connection& connection);
  void proceed(Session& session);
  void send_next_chunk(Session& session);
  // Both destroy the session.
  void refuse(Session& session, Refusal reason = Refusal::malformed);
  void succeed(Session& session);
  void confirm_alike(const Session& session);
  void report(const Session& session);

  Needs s_;
  Connections& connections_;
  Reaper& reaper_;
  Intake& intake_;
  FrameIntake& frames_;
  const EventStore& event_store_ = s_.services.get<Events>().store;
  std::map<StreamId, std::unique_ptr<Session>> sessions_;  // outbound from the dial, inbound from the client's hello
  StreamMessage message_;
  SessionLog log_;
  PerMember<Gcra> events_sent_{s_.table};  // budgets::events_synced
};

}  // namespace quorumor
