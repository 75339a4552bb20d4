// Federation forwards events and queries between clusters (docs/protocol/sites.md). Start reading this folder
// here.
//
// Terms:
//  * A *pool*, or *site*, is one cluster. A node *accepts* the pools whose authorities its configuration names.
//  * A *gateway* is an agent that is a member of several pools, with one core and one `Federation` in each.
//  * An *export* is an event, query or reply that a gateway may take from one pool to its others.
//  * A *statement* is one signer's record of an event. A quorum event has several.
//  * A *reply* is a member's answer to a query, or a *roster*: a gateway's list of the members that are asked.
//  * A *report* has a pool's member counts. A *bulletin* is the event in which a gateway publishes reports.
//  * *Orders* are those of a pool's root, which replace its authority (services/succession/terms.h).
//
// A gateway puts the origin's signed record and credential into an *envelope*, and sends that as an event of its own:
// the *carrier*. So the tree, repair, rate limits and large payloads work as for any event, and any member may be a
// gateway.
//
// Rules:
// * Each member verifies each envelope against the pools that it accepts (forwarded_event.h).
// * A forwarded event enters the same stored record of deliveries as local ones, under an id that is derived from the
//   origin's pool, id and key. So copies, replays and restarts deliver nothing twice.
// * A large payload travels under its own manifest. The carrier counts as delivered only with that payload.
// * Of a pack, a gateway forwards an excerpt with the names of its rules (services/events/event_pack.h).
// * Receivers may need more signers than the origin's pool does. So a gateway exports a quorum event with all its
//   statements, and again when more members sign.
// * Answers are signed, and return to each gateway that has brought the query (answer_routes.h).
// * Events and queries for one zone stay in their pool.
// * A gateway cannot know what its earlier process has forwarded, so it exports all live events again. It holds new
//   exports back for kCatchUpMax at most, so that they do not overtake those. If the earlier carrier is still in its
//   store, it only offers that carrier's payloads again, which costs no event.
// * It does the same when its pool enters a new term, because receivers then refuse the former credentials.
//
// An attacker can still: drop or delay what it should forward; bring genuine events that no rule names; and, if all
// gateways on the way lie, hide a revocation until the credential expires, or hide a new authority.
//
// federation.cpp receives events, replies.cpp handles answers, exports.cpp serves a gateway (forwarder.h),
// catch_up.cpp takes up the events of an earlier process, and authority_news.cpp handles revocations and terms.
// envelope.h has the formats, trusted_pools.h verifies signers, and site_table.h holds the bulletins. foreign_pool.h
// and forward_rule.h are the configuration. site_view.h and operations.h serve `quorumor sites`.
#pragma once

#include "services/events/event_pack.h"
#include "services/events/forwarding.h"
#include "services/events/queries.h"
#include "services/federation/answer_routes.h"
#include "services/federation/forwarded_event.h"
#include "services/federation/site_table.h"

#include <set>
#include <utility>

namespace quorumor {

// What a gateway may take to its other pools.
struct Export {
  enum class Kind : std::uint8_t { event, query, reply } kind = Kind::event;
  Digest id{};  // the same for all copies; of a reply, that of its query
  std::string name{};
  NodeId origin{};
  EventPosition at{};
  Envelope envelope{};     // empty for a reply
  Payload attached{};      // a large event's payload, or the encoded reply
  WallTime ends{};         // when its TTL is over
  std::uint32_t term = 1;  // of the envelope's credentials

  // An estimate of its memory: 512 bytes for itself and for each record, and the attached payload or the pack.
  std::size_t bytes() const noexcept {
    return 512 * (envelope.records.size() + 1) +
           (name == kPackName ? envelope.payload.size() : bytes_of(attached).size());
  }
};

// Summarizes what a node knows about one pool's authority. A gateway sends that pool's revocations and orders again
// when this changes.
struct AuthorityVersion {
  std::uint32_t term = 1;         // that this node believes
  std::uint32_t orders = 1;       // the newest term of the orders that it can show
  std::uint64_t revocations = 0;  // changes whenever the pool's revocations do
  PublicKey authority{};          // zero in term 1. A pinned root can replace a term under the same number.
  friend bool operator==(const AuthorityVersion&, const AuthorityVersion&) = default;
};

// As `Forwarding`, it gets the calls of the event and message services. As `ForeignOrders`, it tells the access rules
// of other pools' terms and revocations.
class Federation final : public Service, private Forwarding, private ForeignOrders {
 public:
  static const ServiceDeclaration kDeclaration;
  // Of a longer answer, only the part that would fit in one datagram is forwarded.
  static constexpr std::size_t kAnswerBytesMax = std::size_t{1} << 20;
  static constexpr std::size_t kCarrierBytesMax = 128 * 1024;  // bytes of an envelope
  static constexpr std::size_t kSignersMax = 128;              // statements of one quorum event
  static constexpr std::size_t kQuorumExportsMax = 256;        // quorum events that are watched for late signers
  static constexpr Duration kLateSignersEvery = 2s;
  static constexpr Duration kCatchUpMax = 5s;
  static constexpr std::size_t kBacklogStepMax = 256;  // events in one call, because each may cost a signature check
  static constexpr std::size_t kExportBytesMax = std::size_t{128} << 20;
  static constexpr Duration kBulletinEvery = 60s, kRevocationsEvery = 30min;
  static constexpr ServiceCounter kCounters[] = {
      {"forwarded_sent", "Events and queries that this gateway has brought into this pool."},
      {"forwarded_delivered", "Events and queries of other pools that this node has accepted."},
      {"forwarded_copies", "Further copies of them, which were dropped."},
      {"forwarded_unaccepted", "Forwarded events and queries of pools that this node does not accept."},
      {"forwarded_expired", "Forwarded events and queries past their TTL, or ahead of this clock."},
      {"forwarded_refused",
       "Forwarded events, answers and reports with a bad format, signature, credential or quorum."},
      {"forwarded_dropped", "Events and queries that this gateway could not forward in time, or had no room for."},
  };

  explicit Federation(const ServiceHost& host);

  // Call once, before the first event.
  void accept(std::span<const ForeignPool> pools) { pools_.accept(pools); }
  TrustedPools& pools() noexcept { return pools_; }
  std::vector<SiteView> sites() const;
  SiteReport count_members() const;
  std::uint64_t unaccepted() const noexcept { return counters_["forwarded_unaccepted"]; }

  void on_restart(const Member& member) override;
  void on_term(const Succession& succession) override;
  void on_effect(const Effect& effect) override;
  void on_timer() override;
  std::optional<Instant> next_deadline() const override;

  // --- for a gateway ---
  // From now on, events and queries with these names become exports. `wake` is called inside the core when there is a
  // first one, and must only plan a later call.
  void begin_exports(std::vector<std::string> names, std::function<void()> wake);
  std::vector<Export> take_exports();
  // True if an event could not become an export since the last call. It is counted as dropped.
  bool take_loss() noexcept { return std::exchange(has_loss_, false); }
  NodeId id() const noexcept { return s_.id(); }
  PoolTag tag() const noexcept { return pools_.own(); }
  // Sends an event or a query of another pool in this one. On error nothing is sent.
  std::optional<BroadcastError> carry(const Export& item);
  void note_dropped() noexcept { ++counters_["forwarded_dropped"]; }
  // Sends a reply from another pool on towards the asker.
  void carry_back(const Payload& reply);
  // This node's report about this pool; empty before it has joined.
  std::optional<Envelope> own_report() const;
  const SiteTable& site_table() const noexcept { return sites_; }
  // Sends the bulletin if its counts differ from the last one, or that is old. Call it about once a second.
  void announce(const Bulletin& bulletin);
  // The pools of which this node knows revocations or orders of the root.
  std::map<PoolTag, AuthorityVersion> revocation_versions() const;
  Envelope revocations_of(PoolTag pool) const;  // requires: the pool is one of those
  std::optional<BroadcastError> send_revocations(const Envelope& revocations);

 private:
  using Needs =
      quorumor::Needs<ReadsClock, ReadsCluster, ReadsAuthorities, ReadsIdentity, ReadsGeneration, ReadsSelf, ReadsTable,
                      ReadsRing, ReadsVerdicts, ReadsQuotas, ReadsJoined, UsesOutputs, UsesServices>;

  // A quorum event of this pool that a gateway has exported.
  struct QuorumExport {
    std::map<NodeId, EventKey> statements{};  // at most kSignersMax
    Payload large{};
    Instant until{};
    bool has_new_signer = false;  // it has gained a signer since its last export
  };

  // A later term of an accepted pool, for which this node lacks the root.
  struct Unfollowed {
    std::uint32_t term = 0;
    Instant until{}, alarm_at{};  // how long `sites` shows it; the earliest time for the next alarm
  };

  // An event of the backlog was handled, still waits for a payload or a credential, or has left the store.
  enum class BacklogResult : std::uint8_t { done, waits, lost };

  // federation.cpp
  bool complete_carrier(Delivery& delivery) override;
  void on_reserved_event(const Delivery& event) override;
  void on_carrier(const Delivery& carrier);
  void deliver_pack(const Delivery& carrier, const Envelope& envelope, const ForwardedEvent& forwarded);
  bool is_undelivered(PoolTag pool, const ForwardedEvent& forwarded) const;
  DeliveryRecord record_delivery(PoolTag pool, const ForwardedEvent& forwarded);
  Instant instant_of(WallTime time) const noexcept { return s_.now + (time - s_.wall_now()); }

  // authority_news.cpp
  std::optional<About> orders_about(std::string_view pool, const NodeId& id) const override;
  void on_revocations(const Delivery& event);
  void on_unfollowed(PoolTag pool, std::uint32_t term, const std::string& gateway);

  // replies.cpp
  ForeignAnswers on_ask(const Question& question, Sequence sequence) override;
  void answer_foreign(const Delivery& query, AnswerStatus status, Bytes payload) override;
  void on_answer_message(const Payload& message) override;
  void send_roster(const Digest& query, Bytes question);
  void send_reply(QueryReply reply, Bytes payload);

  // exports.cpp
  void on_local_event(const Delivery& event, std::span<const EventKey> statements) override;
  void on_late_statement(const EventKey& statement) override;
  bool add_statement(QuorumExport& quorum_export, const EventKey& statement);
  void export_quorum_event(QuorumExport& quorum_export);
  void export_statement(const EventKey& statement, const Payload& large);
  void add_record(Envelope& envelope, const EventKey& key, const EventStore::Held& held) const;
  bool is_exported(std::string_view name) const noexcept;
  void export_event(Envelope envelope, const Payload& large);
  void add_export(Export item);
  void note_lost() noexcept;
  Envelope sign(Bytes content) const;
  // Why this node cannot broadcast an event of this size and TTL now; empty if it can.
  std::optional<BroadcastError> check(std::size_t size, std::chrono::milliseconds ttl) const;

  // catch_up.cpp
  void on_held_again(const EventHeader& event) override;
  void begin_catch_up();
  bool is_catching_up() const noexcept;
  void catch_up();
  BacklogResult take_from_backlog(const EventKey& key);
  void export_carried(const Delivery& carrier);
  bool has_carried(const ByteVector& envelope) const;

  Needs s_;
  Persist::What file_slot_;
  OwnCounters<kCounters> counters_;
  Events& events_;
  Queries& queries_;
  Payloads& payloads_;
  TrustedPools pools_;
  SiteTable sites_{s_, pools_};
  AnswerRoutes routes_;
  std::map<PoolTag, Unfollowed> unfollowed_;  // at most one for each accepted pool

  std::function<void()> wake_;  // empty unless this node is a gateway
  std::vector<std::string> exported_names_;
  std::vector<Export> exports_;
  std::map<Digest, QuorumExport> quorum_exports_;  // by content; at most kQuorumExportsMax
  Instant late_signers_at_;                        // when they are next checked for late signers
  std::size_t export_bytes_ = 0;                   // at most kExportBytesMax
  std::uint64_t restarts_ = 0;  // counts members' restarts, because a restarted member needs the bulletin again
  Digest announced_{};          // bulletin_change_digest of the last bulletin sent
  Instant announce_at_;
  Gcra bulletin_pace_;

  std::set<EventKey> backlog_;  // held again, and not yet complete; at most the store's capacity
  std::set<Digest> carried_;    // payload digests of this node's carriers that the store had when exports began
  Instant backlog_at_;          // of the next look at the backlog
  Instant hold_until_;          // new events wait for the backlog until then at most
  bool has_synced_ = false, has_loss_ = false;
};

}  // namespace quorumor
