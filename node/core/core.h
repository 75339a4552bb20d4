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
#include "crypto/keys/protection.h"
#include "defense/sampling/groups.h"
#include "membership/parts/results/output.h"
#include "membership/parts/results/stats.h"
#include "membership/parts/settings/config.h"
#include "membership/parts/settings/software.h"
#include "membership/table/snapshot.h"
#include "services/access/allow_rules.h"
#include "services/events/event_rules.h"
#include "services/operations/operation.h"
#include "services/revocation/verdict_file.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorumor {

struct Explanation;  // explanation.h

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
  AllowRules allow_rules;
  EventRules event_rules;  // checked
  Software software{};
  Minimum minimum{};                        // its value is valid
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
  std::span<const Output> on_refused(Instant now, const Endpoint& to, Bytes quote, bool is_by_router);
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

  // The first epoch of a new cluster. Requires: ring() is empty; the credential has the keymaster role, and a
  // chain of draws that covers this hour. If the epoch
  // cannot be written, this node must not continue.
  std::span<const Output> bootstrap(Instant now, const ClusterParameters& parameters);
  std::span<const Output> leave(Instant now);  // ends in Event::left
  // The authority's word on how many members live, from a newer bundle: as CoreOptions::members_told.
  std::span<const Output> tell_members(Instant now, std::uint32_t members, WallTime told_at);
  // At most limits::kMetadata bytes; false otherwise.
  bool set_metadata(Instant now, Bytes metadata);

  // --- operations of services (services/operations/operation.h); on error nothing has changed ---
  // With a ticket, OperationNews follows, perhaps in this very call.
  Fallible<std::span<const Output>> call(Instant now, const AnyOperation& operation, Ticket ticket = kNoTicket);
  // Returns the outputs, as a Result if the command can fail.
  template <IsCommand Command>
  auto call(Instant now, const Command& command) {
    begin_call(now);
    if constexpr (std::is_void_v<decltype(command.apply(services()))>) {
      command.apply(services());
      return end_call();
    } else {
      auto error = command.apply(services());
      using Called = Result<std::span<const Output>, typename decltype(error)::value_type>;
      return error ? Called(std::move(*error)) : Called(end_call());
    }
  }
  template <class Operation>
  decltype(auto) read(const Operation& operation) const {
    return operation.read(services());
  }
  const Services& services() const noexcept;  // only for operations that change nothing

  // --- this node and its members ---
  Stats stats() const;
  void for_each_member(const std::function<void(const MemberView&)>& visit) const;  // self first
  // Members that have used this node.
  void for_each_peer(Instant now, const std::function<void(const PeerView&)>& visit) const;
  // Why a member, given by name or id, is in its state; empty if there is no such member.
  std::optional<Explanation> explain(Instant now, std::string_view name) const;
  // This node's certificate of the member's last death, leave or eviction, for strangers to check (certify.h); empty if
  // there is nothing to certify.
  ByteVector certify(const NodeId& id) const;
  NodeId id() const noexcept;
  Credential credential() const;  // this node's credential in force
  const Keyring& ring() const noexcept;
  Snapshot snapshot() const;
  const Verdicts& verdicts() const noexcept;
  const Authorities& authorities() const noexcept;
  // True while this node delays its start to ask for an order of the root (services/succession/term_courier.h).
  bool asks_for_term() const noexcept;

 private:
  void begin_call(Instant now);
  std::span<const Output> end_call();

  struct Impl;
  friend struct CoreAccess;  // impl.h
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorumor
