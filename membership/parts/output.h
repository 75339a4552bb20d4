// What the core asks its driver to do: values, never callbacks. Spans point into an arena that the core owns, and stay
// valid until the next call into the core. The driver carries out outputs in order.
//
// A Persist with `before_sending` holds data that must not be lost once other members know it. Outputs places it before
// all other outputs of its call. The driver writes it at once and reports the result (NodeCore::on_written) before it
// makes any other call. If the write fails, nothing more of that call is sent: its datagrams are dropped, and the
// streams that it dials or sends on are closed.
#pragma once

#include "base/assert.h"
#include "base/endpoint.h"
#include "base/failure.h"
#include "base/payload.h"
#include "base/time.h"
#include "wire/manifest.h"
#include "wire/message.h"
#include "wire/stream.h"

#include <any>
#include <string>
#include <variant>
#include <vector>

namespace quorumor {

struct Transmit {
  Endpoint to;
  Bytes datagram;
};

// Streams are TLS 1.3 connections: the driver handles TLS, the core authenticates peers. The driver assigns inbound
// ids, which have the top bit set; the core assigns outbound ids.
using StreamId = std::uint64_t;
inline constexpr StreamId kInboundStream = StreamId{1} << 63;

// The driver closes a lasting stream when the peer's TCP acknowledges neither bytes nor keepalives for this long.
// Nothing else tells of a connection whose address is lost, and TCP by itself would try for a quarter of an hour.
inline constexpr Duration kUnacknowledgedMost = std::chrono::seconds{10};

struct StreamRequest {
  enum class Action : std::uint8_t { dial, send, close } action = Action::dial;
  StreamId id = 0;
  Endpoint to;  // dial
  Bytes bytes;  // send; afterwards the driver reports `drained` once TLS has taken all bytes
  // send: the peer has authenticated. Until then an inbound stream counts as a stranger's, and ends at once when the
  // core closes it.
  bool authenticated = false;
  bool lasting = false;  // send: the driver no longer limits the stream's lifetime
  bool idle = false;     // send, with `lasting`: nothing waits on this stream, so keepalives may be minutes apart
};

struct StreamEvent {
  enum class Kind : std::uint8_t {
    connected,  // TLS is up
    data,
    drained,  // the last bytes have been sent: more may follow
    closed    // by the peer, an error, or a deadline; the id is invalid from now on
  } kind = Kind::closed;
  Endpoint peer;             // connected
  ByteArray<32> exporter{};  // connected: tls-exporter as in RFC 9266, under our own label (driver/tls.h)
  Bytes data;                // data
  bool refused = false;      // closed: the peer's kernel refused the dial, because nothing listens there
  bool is_hybrid = false;    // connected: the key exchange resists a quantum computer
};

// What a member's state rests on. Event::reason says the same as a phrase.
struct Cause {
  enum class Kind : std::uint8_t {
    none,         // nothing counts against the member
    accusations,  // of `accusers`; `needed` of them are enough for a death
    silence,      // this node's own probes failed, and too few members accuse it
    own_word,     // the member announced its leave
    force_leave,  // the authority declared the process gone
    revocation,   // the authority refuses the node
    proof         // the member's key has signed what no honest member signs
  } kind = Kind::none;
  std::vector<std::string> accusers;  // names of those that count, best rank first
  std::size_t needed = 0;
};
const char* to_string(Cause::Kind kind) noexcept;  // "none", "accusations", "force_leave", ...

// What an authority has signed about a member, as far as it holds at this node (services/access/access.h).
struct Principal {
  std::string pool{};  // empty: this node's own
  std::string name{};  // empty if another member holds it
  std::string zone{};
  std::vector<std::string> roles{};
  friend bool operator==(const Principal&, const Principal&) = default;
};

// A change or problem that is reported to operators and embedding programs.
struct Event {
  enum class Kind : std::uint8_t {
    member_alive,
    member_suspect,
    member_unreachable,
    member_dead,
    member_left,
    member_evicted,
    member_updated,  // same member, now reached at `endpoint` (kRestarted: by a new process)
    joined,          // this node has a ring and a member list
    join_refused,    // by `endpoint`, because of `refusal`, which is unauthenticated
    seed_refused,    // this node refused the peer that answered at `endpoint` (`name`, if proven), because of
                     // `refusal`; if time is the cause, the reason has both times
    peer_refused,    // this node refused a peer that connected from `endpoint` (`name`, if an authority has signed it),
                     // because of `refusal`; at a limited rate (refusal_notes.h)
    join_failed,     // no node could be reached at `endpoint`
    refuted,         // this node was suspected and answered with a new incarnation
    clone_alarm,     // another process runs with this node's identity: this process stops sending
    revoked,         // this node is revoked: it stops sending, and its process should end with that error
    left,            // this node's leave is complete: the process may end
    user_event,      // an application's event from the member `id` (perhaps this node); delivered once
    epoch_began,     // this node has the key of a newer epoch, announced by the member `id`
    epoch_retired,   // this node applies a retirement announced by the member `id`
    clock_warning,   // this machine's clock is wrong, or another machine's was; the reason has both times
    authority_endorsed,  // another key may speak for the authority; the reason names it
    renewed,             // this node adopted a newer credential for itself that a member passed on
    address_conflict,    // the member `id` does not answer at its address, which another (the reason) claims too
    foreign_chain,       // the member `id` shows a chain of epochs that does not meet ours; the reason names the chain
    chain_adopted,       // by an operator's command this node has adopted that chain, from the member `id`
    undeliverable,       // an application's data has not arrived, or has got no quorum; the reason says which
    eclipsed,            // this node knows far fewer members than its cluster has; the reason says how many
    member_forgotten,    // the member was gone for long, or an operator said so: it is no longer listed
    member_failed,       // the member stopped answering this node's own probes, or is dead; its state may not change
    member_recovered,    // the member was failed, and no longer is: it is neither gone nor silent
    member_cloned,       // two processes ran as the member `id`, as the one that continues reports (self_claim.h)
    query                // of the member `id` (perhaps this node); the driver answers with NodeCore::answer
  } kind = Kind::joined;
  NodeId id{};
  std::string name;
  std::string reason;  // one short phrase
  Cause cause;         // member_unreachable, _dead, _left and _evicted
  Generation generation;
  Incarnation incarnation;
  Endpoint endpoint;
  Refusal refusal = Refusal::malformed;
  // user_event, query, message:
  std::string topic;   // the event's own name
  ByteVector payload;  // at most limits::kEventPayload; arbitrary bytes
  Sequence sequence;   // within the origin's generation
  WallTime sent_at;    // by the origin's clock
  std::chrono::milliseconds ttl{};
  bool wants_acks = false;           // query: members that have no handler for it answer too
  bool needs_quorum = false;         // several members have signed it, each for itself
  std::vector<std::string> signers;  // their names, sorted; `id` is that of one of them
  // user_event, message: a payload of more than limits::kEventPayload bytes, and its name. `payload` is empty then.
  Payload large{};
  Manifest manifest{};
  // user_event, query: the only zone whose members get it; empty for all.
  std::string zone{};
  // user_event, query: the pool of the origin, and the member that has forwarded it. Both are empty for this pool.
  std::string origin_pool{}, gateway{};
  // Of an application's data: the member `id`, then some of the other signers.
  std::vector<Principal> senders{};
  bool is_unconfirmed = false;  // for the simulator's checkers; applications do not hear of it
  std::any detail{};            // of a service's notice; its kind says of which type

  // Requires: the detail has this type.
  template <class Detail>
  const Detail& details() const noexcept {
    const auto* const held = std::any_cast<Detail>(&detail);
    QUORUMOR_ASSERT(held != nullptr);
    return *held;
  }

  Bytes data() const noexcept { return large ? bytes_of(large) : Bytes(payload); }
};
// Services declare the kinds from here on (services/operations/notice.h).
inline constexpr std::uint8_t kFirstNoticeKind = 32;
static_assert(static_cast<std::uint8_t>(Event::Kind::query) + 1 == kFirstNoticeKind);
const char* event_name(Event::Kind kind) noexcept;  // "alive", "join_refused", ...
const char* to_string(Event::Kind kind) noexcept;   // the same with hyphens, for the simulator
// The reason of Event::left if the node had never joined: there was no member to tell.
inline constexpr const char* kLeftWithoutJoining = "it had not joined";
// The reason of a member_alive whose claim this node already held: from a snapshot, or since it last heard the member.
inline constexpr const char* kKnownClaim = "known claim";
// The reason of a member_updated with a new process: the previous process ended unnoticed.
inline constexpr const char* kRestarted = "restarted";

// Why an event was not sent. Nothing has changed then.
enum class BroadcastError : std::uint8_t {
  bad_name,   // not an event name, or one that needs protocol 2 while that is off (wire/event_names.h)
  too_large,  // more than limits::kLargePayload, or for a query limits::kEventPayload
  bad_ttl,    // not within kEventTtlMin and kEventTtlMax
  no_ring,    // this node has no key to send with
  not_joined,
  ending,            // leaving, or silenced by a clone alarm
  no_quorum,         // too few members are alive for an event that needs a quorum
  too_many,          // queries of this node are under way
  too_fast,          // above the rate allowed for one origin: others would drop the event (events.h)
  store_full,        // this node has as many live events as the others hold for it (event_store.h)
  needs_protocol_2,  // more than limits::kEventPayload, and the cluster admits members that would refuse it
  payloads_full,     // this node's live payloads use their share of payload_memory
  bad_zone           // not a zone's name, or the cluster admits members that would ignore it
};
const char* to_string(BroadcastError error) noexcept;  // one phrase for a person

struct Persist {
  // The slot of a file. The files of services get the following numbers (ServiceHost::own_slot).
  enum class What : std::uint8_t { generation, ring, members, verdicts, credential } what = What::members;
  bool before_sending = false;
  ByteVector bytes;  // generation: 8 bytes little-endian; ring: a secret (Keyring::serialize); members: snapshot.h;
                     // verdicts: verdict_file.h; credential: renewal_file.h
};

// The caller's name for an operation that it has begun (services/operations/operation.h).
using Ticket = std::uint64_t;
inline constexpr Ticket kNoTicket = 0;  // nobody waits for the result

// The result of an operation, or one of several.
struct OperationNews {
  Ticket ticket = kNoTicket;
  std::any result{};  // the operation's Result; empty after a failure
  std::optional<Failure> failure{};
  bool is_last = true;
  bool blames_disk = false;  // a write has failed, and the driver adds the reason to the failure

  // Requires: Value is the operation's Result.
  template <class Value>
  Fallible<Value> as() const {
    if (failure) return *failure;
    return std::any_cast<Value>(result);
  }
};

using Output = std::variant<Transmit, StreamRequest, Event, Persist, OperationNews>;

// The result that the output carries, if it has this type.
template <class Value>
const Value* result_in(const Output& output) noexcept {
  const auto* const news = std::get_if<OperationNews>(&output);
  return news != nullptr ? std::any_cast<Value>(&news->result) : nullptr;
}

}  // namespace quorumor
