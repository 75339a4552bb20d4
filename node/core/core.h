// The whole protocol as one state machine: datagrams, streams and time go in; outputs come out. It uses no clock,
// socket, file or source of entropy: the daemon, the simulator and the fuzzers run the same object code.
//
// Contract of every call: `now` never decreases; the returned outputs and the spans in them are valid until the next
// call; a call returns at most kOutputsMax outputs (the next timer sends the rest). Not thread-safe.
// Receiving is one function (receiver.cpp): parse -> open -> decode -> authorize -> apply.
#pragma once

#include "base/address_range.h"
#include "base/failure.h"
#include "crypto/keys/keyring.h"
#include "defense/sampling/groups.h"
#include "membership/parts/authority_errors.h"
#include "membership/parts/config.h"
#include "membership/parts/output.h"
#include "membership/parts/software.h"
#include "membership/parts/stats.h"
#include "membership/table/snapshot.h"
#include "services/events/event_rules.h"
#include "services/events/selection.h"
#include "services/keys/keys.h"
#include "services/operations/operation.h"
#include "services/payloads/payload_view.h"
#include "services/revocation/verdict_file.h"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumor {

struct Explanation;  // explanation.h
struct SyncReport;   // services/sync/session_log.h

// Why no sync with a member has begun.
enum class NoSync : std::uint8_t { ending, not_joined, itself, unknown, evicted, no_address, busy };
const char* to_string(NoSync why) noexcept;  // one phrase for a person

// Why a member was not forgotten.
struct NotForgotten {
  std::string name;
  MemberState state = MemberState::unknown;  // unknown: there is no such member
  bool is_self = false;
};
std::string to_string(const NotForgotten& why);  // a sentence for a person

// The member whose credential expires first, this node included. Members that have left or are evicted do not count.
struct EarliestExpiry {
  std::string name;
  WallTime not_after;
};

inline constexpr std::size_t kOutputsMax = 256;

struct CoreOptions {
  ClusterId cluster{};
  PublicKey authority{};                 // the root authority, from which `cluster` is derived
  std::vector<ByteVector> endorsements;  // Authorities::chain, from the credential's bundle; verified
  SigningKey identity;
  std::uint32_t draw_links = kDrawLinks;  // of this node's chain (crypto/keys/draw_chain.h)
  SignedCredential credential;
  std::uint32_t members_told =
      0;  // by the authority, when it admitted this node (crypto/identity/introducers.h); 0: none
  WallTime members_told_at;
  Generation generation;                      // already on disk; greater than any used before
  std::optional<Keyring> ring;                // from disk; empty for a new node
  Snapshot snapshot;                          // from disk; candidates and floors, each verified again before use
  std::vector<VerdictRecord> verdicts;        // from disk; verified again
  std::map<Persist::What, ByteVector> files;  // from disk; those that services declare, checked
  std::vector<Endpoint> advertise;            // 1 to 4; sent to other members
  std::vector<Endpoint> seeds;                // addresses to join through; tried for ever
  std::vector<AddressRange> networks;  // at most Groups::kRangesMost; each is a group (defense/sampling/groups.h)
  Groups::SystemOf system_of;          // may be empty: addresses are not grouped by autonomous system
  ByteVector metadata;                 // at most limits::kMetadata
  ByteArray<32> entropy{};             // all randomness comes from this, until the first renewal
  EventRules event_rules;              // checked
  Software software{};
  std::vector<std::any> service_options{};  // each service takes the one of its own type (ServiceHost::option)
};

// The term of the options' bundle, with the endorsements and the root that the bundle or the verdicts have. Of two
// roots, that of the verdicts counts: the node has learnt it first.
Authorities authorities_of(const CoreOptions& options);

class NodeCore {
 public:
  NodeCore(CoreOptions options, const ValidatedConfig& config, Instant now, WallTime wall);
  ~NodeCore();
  NodeCore(const NodeCore&) = delete;
  NodeCore& operator=(const NodeCore&) = delete;

  // --- inputs ---
  std::span<const Output> start(Instant now);
  std::span<const Output> on_datagram(Instant now, const Endpoint& from, Bytes datagram);
  // An ICMP error "port unreachable" for a datagram to `to`, with as much of that datagram as it quotes.
  std::span<const Output> on_refused(Instant now, const Endpoint& to, Bytes quote);
  std::span<const Output> on_stream(Instant now, StreamId stream, const StreamEvent& event);
  std::span<const Output> on_timer(Instant now);  // a spurious call changes nothing
  std::optional<Instant> next_deadline() const;   // the only timer that a driver needs
  // The result of a Persist with before_sending. The driver reports each one, in order, after it has carried out the
  // outputs of that call and before any other call. Only then does this node send its own announcement or generation
  // (output.h). Queued writes of services' files are reported too (reported_files.h).
  std::span<const Output> on_written(Instant now, Persist::What what, bool on_disk);
  // The driver passes the wall clock at regular intervals; only differences of a second or more matter.
  void set_wall_clock(Instant now, WallTime wall);
  // This process may have been copied while it ran, or set back: its copy has the same generation, session key and
  // randomness. Takes a new session key and new randomness at once, and a new generation as soon as that is on disk.
  // Until then its claims have the old generation, and name the new session key.
  std::span<const Output> resume(Instant now, WallTime wall, const ByteArray<32>& entropy);
  // True if this node's session key is due for renewal (membership/state/session_renewal.h). The driver asks after each
  // on_timer, and then calls renew_session_key with fresh entropy from the operating system. A spurious call changes
  // nothing.
  bool needs_entropy() const noexcept;
  std::span<const Output> renew_session_key(Instant now, const ByteArray<32>& entropy);
  // The addresses of this machine have changed: replaces CoreOptions::advertise, and tells the members. The same
  // addresses again change nothing. Requires: 1 to 4 usable endpoints.
  std::span<const Output> set_addresses(Instant now, std::span<const Endpoint> endpoints);

  // --- commands ---
  // The first epoch of a new cluster. Requires: ring() is empty; the credential has the keymaster role, and a
  // chain of draws that covers this hour. If the epoch
  // cannot be written, this node must not continue.
  std::span<const Output> bootstrap(Instant now, const ClusterParameters& parameters);
  std::span<const Output> join(Instant now, std::span<const Endpoint> endpoints);  // adds seeds
  // Replaces the seeds that come from names: `endpoints` is what all names resolve to now, with a fair share for each
  // name; `news` is what is new (node/io/dns/seed_resolver.h).
  std::span<const Output> join_by_names(Instant now, std::span<const Endpoint> endpoints,
                                        std::span<const Endpoint> news);
  std::span<const Output> leave(Instant now);  // ends in Event::left
  // Begins the next epoch, on top of the newest epoch whose key is held: generates its key, signs it, and announces it
  // once the key is on disk (on_written). Other members adopt the epoch when they hear of it, and ask for its key; no
  // member waits for another. On error, and if the write fails, nothing has changed.
  Result<std::span<const Output>, KeysError> rotate(Instant now, const RotateOptions& options = {});
  // Writes again, now, what the disk has refused and the next announcement waits for; by itself a node does so every 5
  // s. Call before rotate and retire on behalf of people: they may just have freed the disk.
  std::span<const Output> write_again(Instant now);
  // Announces that every epoch up to `through` retires. Each member applies the retirement under its own conditions
  // (keys().retirement), and wipes the keys later. On error, and if the write fails, nothing has changed.
  Result<std::span<const Output>, KeysError> retire(Instant now, Epoch through);
  // Replaces this node's chain of epochs by the chain of this name (keys().foreign) as soon as a member shows it; asks
  // the members that have shown it. On error nothing has changed.
  Result<std::span<const Output>, KeysError> adopt_chain(Instant now, std::uint64_t name);
  // Sends an event from this node to the application of every member, its own included (Event::user_event). With
  // EventPolicy::corroborated it is delivered once a quorum has sent the same name and payload
  // (services/events/quorum_events.h). On error nothing is sent.
  Result<std::span<const Output>, BroadcastError> broadcast(Instant now, std::string_view name, Bytes payload,
                                                            std::chrono::milliseconds ttl,
                                                            EventPolicy policy = EventPolicy::origin_signed);
  // The same without a copy of a large payload. With `zone`, only the members of that zone deliver the event.
  Result<std::span<const Output>, BroadcastError> broadcast_payload(Instant now, std::string_view name,
                                                                    const Payload& payload,
                                                                    std::chrono::milliseconds ttl,
                                                                    EventPolicy policy = EventPolicy::origin_signed,
                                                                    std::string_view zone = {});
  // Asks members (services/events/queries.h); answers arrive as QueryNews, perhaps in this very call. On error nothing
  // is sent.
  Result<std::span<const Output>, BroadcastError> ask(Instant now, const Question& question);
  // What this node answers to a query that it was told of (Event::query); `received` or `working` first, and after
  // `working` once more. The asker gets the first limits::kAnswer bytes, and may fetch up to limits::kLargePayload.
  std::span<const Output> answer(Instant now, const Event& query, AnswerStatus status, Bytes payload = {});
  // A verdict of the authority that an operator brings (content || signature of wire/records.h): applied, persisted
  // and spread. The verdict is true whatever the disk does, so a driver may send it during the write, but must not
  // confirm it to the operator before. A verdict that this node already held is spread again. If the write fails, the
  // verdict is in force all the same; it is written and spread as soon as possible.
  Result<std::span<const Output>, VerdictError> revoke(Instant now, Bytes record);
  Result<std::span<const Output>, VerdictError> force_leave(Instant now, Bytes record);
  // The same for a feature order. Members that lack one of its features are refused from then on.
  Result<std::span<const Output>, VerdictError> enable(Instant now, Bytes record);
  // Endorsements of standby authorities of this cluster, in any order: each is held, persisted and spread like a
  // verdict. Records signed by these standbys are accepted afterwards.
  Result<std::span<const Output>, VerdictError> endorse(Instant now, std::span<const ByteVector> records);
  // Removes from this node's list the members of this name, or the member of this id, that are neither alive nor
  // suspect. They return if they speak again (membership/table/floors.h). Other members keep theirs. On error nothing
  // has changed.
  Result<std::span<const Output>, NotForgotten> forget(Instant now, std::string_view name);
  // Begins a sync with this member, whenever the last one was. `syncs` reports it under `stream` once it is over.
  Result<std::span<const Output>, NoSync> sync(Instant now, const NodeId& member, StreamId& stream);
  // Replaces this node's credential by a newer one without a restart: the same id and key, a higher serial. Requires:
  // the caller has written it to disk.
  Result<std::span<const Output>, RenewError> renew(Instant now, const SignedCredential& credential);
  // Stores renewed credentials of any members, and spreads them (services/renewal/renewals.h). Skips those that are
  // stale, revoked or not valid now. Requires: the caller has verified their signatures.
  std::span<const Output> take_renewals(Instant now, std::span<const Bytes> credentials);
  // The authority's word on how many members live, from a newer bundle: as CoreOptions::members_told.
  std::span<const Output> tell_members(Instant now, std::uint32_t members, WallTime told_at);
  // Carries out an operation of a service (services/operations/operation.h). With a ticket, OperationNews follows,
  // perhaps in this very call. On error nothing has changed.
  Fallible<std::span<const Output>> call(Instant now, const AnyOperation& operation, Ticket ticket = kNoTicket);
  // At most limits::kMetadata bytes; false otherwise.
  bool set_metadata(Instant now, Bytes metadata);

  // --- queries ---
  // The error that broadcast would return, as of the last call.
  std::optional<BroadcastError> check_broadcast(std::string_view name, std::size_t payload,
                                                std::chrono::milliseconds ttl,
                                                EventPolicy policy = EventPolicy::origin_signed,
                                                std::string_view zone = {}) const;
  std::vector<PayloadView> payloads() const;
  Payload payload(const Digest& root) const;  // null unless this node holds all of it
  // An operation of a service that changes nothing.
  template <class Operation>
  auto read(const Operation& operation) const {
    return operation.read(services());
  }
  const Services& services() const noexcept;  // only for operations that change nothing
  const EventRules& event_rules() const noexcept;
  std::uint64_t events_refused() const noexcept;  // by those rules
  Stats stats() const;
  EarliestExpiry earliest_expiry() const;
  void for_each_member(const std::function<void(const MemberView&)>& visit) const;  // self first
  // The seeds that answered the last time, and the name of the member that did.
  void for_each_reached_seed(const std::function<void(const Endpoint&, std::string_view)>& visit) const;
  // Members that have used this node.
  void for_each_peer(Instant now, const std::function<void(const PeerView&)>& visit) const;
  // The last joins and syncs, in order of their ends.
  const std::deque<SyncReport>& syncs() const noexcept;
  // Why a member, given by name or id, is in its state; empty if there is no such member.
  std::optional<Explanation> explain(Instant now, std::string_view name) const;
  // This node's certificate of the member's last death, leave or eviction, for strangers to check (certify.h); empty if
  // there is nothing to certify.
  ByteVector certify(const NodeId& id) const;
  // The error that rotate and retire would return whatever the options and the epoch, as of the last call: no ring, no
  // role ...
  std::optional<KeysError> check_keymaster() const;
  KeysView keys() const;
  // At most `most` names in each list.
  Laggards laggards(Epoch epoch, std::size_t most) const;
  NodeId id() const noexcept;
  Credential credential() const;  // this node's credential in force
  const Keyring& ring() const noexcept;
  Snapshot snapshot() const;
  const Verdicts& verdicts() const noexcept;
  const Authorities& authorities() const noexcept;
  // True while this node delays its start to ask for an order of the root (services/succession/term_courier.h).
  bool asks_for_term() const noexcept;

 private:
  struct Impl;
  friend struct CoreAccess;  // impl.h
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorumor
