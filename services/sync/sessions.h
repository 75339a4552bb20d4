// Streams for joins and syncs (PROTOCOL section 7). Order: the client's hello, the server's hello; then the server's
// revocations, ring, both members' claims as it holds them, and its tree of members; then the same from the client, and
// in turns only what differs (reconciliation.h). So the client knows its own past (the floors that others hold for it)
// before it sends its own claim. A client that knows no member but itself is told all at once. Either side may lack a
// ring and take the other's, so a wiped node is let in whichever side dials.
//
// A table defines which side may send what, and when (turns.h). Nothing from a peer that has not authenticated is
// believed. Its refusal ends this session and has no other effect.
//
// A member has two inbound streams at most: another one takes the place of its oldest. It may begin a sync as often as
// Channel::syncs allows.
//
// Bounds: `streams_max` sessions; 4 KiB and `stream_deadline` until authenticated; then 64 KiB per message, and
// kRecordsMax records and digests, kTurnsMost turns and `sync_deadline` per session. Each session has one chunk in
// flight: the next is built when the driver has drained it. A session holds 16 bytes for each member while it compares,
// and 16 for each live event.
#pragma once

#include "membership/intake/frame_intake.h"
#include "membership/parts/stream_prober.h"
#include "services/events/event_service.h"
#include "services/sync/refusal_notes.h"
#include "services/sync/session_log.h"

#include <map>

namespace quorumor {

class Reconciliation;
struct OwnPart;

class Sessions final : public StreamProber {
 public:
  static constexpr std::size_t kRecordsMax = 8 * kLinksMax;  // taken from one peer in one session
  // Of those records, how many may have a bad signature. (A datagram is abandoned at the first one, since no honest
  // member passes on what it has not verified.) A whole member list may contain some: records of members that have
  // other keys since, or whose authority's endorsement is not held here.
  static constexpr std::size_t kForgedMost = 256;
  static constexpr std::size_t kChecksOfProof = 64;  // what it costs to find that a proof proves nothing
  static constexpr std::size_t kOfPeerMost = 2;      // inbound
  static constexpr Duration kSlow = 2s;
  // Of each side. Two full tables need 4: each turn goes one digit deeper at least, and ids are random.
  static constexpr std::size_t kTurnsMost = 10;

  using Purpose = StreamPurpose;

  using Needs =
      quorumor::Needs<ReadsClock, ReadsConfig, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsSelf, UsesRing,
                      UsesTable, UsesContacts, UsesFloors, ReadsVerdicts, UsesQuotas, UsesQueue, UsesCounters,
                      ReadsJoined, ReadsSilent, UsesSyncs, UsesGrafts, UsesPace, UsesProvisional, UsesForeign,
                      UsesOutputs, UsesEffects, UsesOldKey, ReadsSoftware, ReadsServices>;

  Sessions(const Needs& needs, Reaper& reaper, Intake& intake, FrameIntake& frames);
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
  const SessionLog& log() const noexcept { return log_; }
  void on_stream(StreamId id, const StreamEvent& event);
  // Ends every stream with this peer; if `peer` is this node itself, ends all streams.
  void drop(const NodeId& peer);
  void on_erase(const Member& peer) { drop(peer.id()); }
  std::size_t count_with(const NodeId& peer) const noexcept;  // authenticated ones
  void on_timer();
  std::optional<Instant> next_deadline() const;
  std::size_t running() const noexcept { return sessions_.size(); }  // at most streams_max

 private:
  struct Session;
  void on_data(Session& session, Bytes data);
  bool on_frame(Session& session, Bytes frame);
  bool skip_unknown(Session& session);
  bool is_peer_too_old(const Session& session) const noexcept;
  bool apply(Session& session);
  void on_belief(Session& session, const Belief& belief);
  bool on_dismissal(Session& session);
  bool meet(Session& session, const Hello& hello);
  bool admits(const Session& session, const NodeId& peer);
  void make_room_for(const NodeId& peer);
  void answer_hello(Session& session, const Hello& hello);
  bool on_ring(Session& session);
  void append_hello(Session& session, bool probe);
  bool on_rumors(Session& session, const std::vector<Rumor>& rumors);
  void answer_probe(Session& session);
  bool proceed(Session& session);
  void begin_part(Session& session);
  void send_next_chunk(Session& session);
  void end_turn(Session& session);
  Reconciliation& differences(Session& session);
  bool on_tree(Session& session);
  void settle_omitted(Session& session);
  void on_known_core(Session& session, const Rumor& rumor);
  void confirm_alike(const Session& session);
  bool on_done(Session& session);
  bool describe(Session& session, std::size_t& size);
  bool is_retold(const Session& session, const Member& member) const;
  void sum_up(Session& session);
  bool add_verdicts(OwnPart& part, StreamMessage& chunk, std::size_t& size);
  void add_members(Session& session, StreamMessage& chunk, std::size_t& size);
  void add_accusations(OwnPart& part, StreamMessage& chunk, std::size_t& size);
  void add_events(Session& session, StreamMessage& chunk, std::size_t size);
  void send(Session& session);
  void refuse(Session& session, Refusal reason);
  void tell_refusal(const Session& session, Refusal reason);
  void finish(Session& session, bool succeeded, std::optional<Refusal> refusal);
  void report(const Session& session, bool succeeded, std::optional<Refusal> refusal);
  void note_forged(Session& session, const Rumor& rumor);
  void note_peer_address(Session& session);

  Needs s_;
  Reaper& reaper_;
  Intake& intake_;
  FrameIntake& frames_;
  const EventStore& event_store_ = s_.services.get<EventService>().store;
  std::map<StreamId, std::unique_ptr<Session>> sessions_;
  std::vector<std::unique_ptr<Session>> finished_;  // kept until the next call: outputs point into their buffers
  StreamId next_outbound_ = 1;
  StreamMessage message_;
  RefusalNotes notes_;
  SessionLog log_;
  PerMember<Gcra> events_sent_{s_.table};  // budgets::kEventsSynced
};

}  // namespace quorumor
