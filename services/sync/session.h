// One session of sessions.h: private to sessions.cpp and session_telling.cpp.
#pragma once

#include "services/sync/handshake.h"
#include "services/sync/reconciliation.h"
#include "services/sync/sessions.h"
#include "services/sync/turns.h"

#include <set>

namespace quorumor {

// What this side still has to send, in this order. So the peer knows the revoked members before it gets the ring's
// keys, and each accuser before its accusations.
struct OwnPart {
  std::size_t verdicts_told = 0;
  bool is_ring_told = false;
  std::vector<std::uint64_t> renewed;  // members with a credential that no leaf covers yet; prefixes of ids, last first
  std::vector<std::uint64_t> members;  // likewise
  bool describes = false;              // this turn describes branches: the peer may still turn out to lack members
  bool asks = false;                   // this turn needs an answer
  std::optional<std::vector<std::uint64_t>> unlisted;  // digests of live events that the peer is yet to be shown
  bool is_summed_up = false;                           // accusations and events are being told, or have been
  std::vector<NodeId> accused;
  std::vector<EventKey> events;  // last first
  std::set<NodeId> origins;      // whose events have been sent, after a credential if necessary

  bool are_members_told() const noexcept { return is_ring_told && renewed.empty() && members.empty(); }
};

// By this value two sides compare their live events. The key is the session's, so nobody can sign two events that have
// the same.
inline std::uint64_t event_digest(const DigestTree::Key& key, Bytes record) { return siphash(key, record); }

struct Sessions::Session {
  ~Session() { wipe(out); }  // a ring that was sent holds epoch keys

  Side side() const noexcept {
    if (purpose == Purpose::probe) return inbound ? Side::probed : Side::probing;
    return inbound ? Side::server : Side::client;
  }
  // False: the step is out of turn, and nothing has changed.
  bool advance(Step step) noexcept {
    const auto next = next_turn(turn, side(), step);
    turn = next.value_or(turn);
    return next.has_value();
  }

  StreamId id = 0;
  bool inbound = false;
  Purpose purpose = Purpose::join;
  Turn turn = Turn::dialling;
  Instant deadline;
  Instant moved_at;   // the last bytes that came or went, or the beginning
  Endpoint endpoint;  // the address dialled, or the address that the peer connected from
  ByteArray<32> exporter{};
  StreamReader reader{limits::kStreamUnauthenticated};
  std::vector<std::uint64_t> first_frame;  // the peer's first frame, opened
  ByteVector out;                          // the bytes that the driver is sending, while `draining`
  bool draining = false;
  std::optional<OwnPart> part;                // set once this side's first part has begun
  std::optional<Reconciliation> differences;  // set once either side describes its tree
  DigestTree::Key tree_key{};                 // set then
  std::vector<std::uint64_t> peer_events;     // the live events that the peer holds, by keyed hash
  bool tells_all = false;                     // a server whose client knows no member but itself
  bool peer_describes = false;                // in this turn of the peer's
  bool is_peer_told = false;                  // the peer has told all that this side lacks, as far as it knows
  std::size_t turns = 0;                      // the peer's, that are over
  NodeId peer{};                              // set once has_met(turn)
  Features peer_features = 0;                 // likewise
  std::size_t records = 0;                    // records and digests taken from the peer
  std::size_t forged = 0;                     // of those, records with a bad signature
  std::size_t old_keys = 0;                   // and those that do not verify and name a former key (signed_by.h)
  bool was_given_ring = false;                // by the peer: once is enough

  // For the report (session_log.h).
  SyncCause cause = SyncCause::peer;
  Instant began;
  std::uint64_t bytes_in = 0, bytes_out = 0;
  std::size_t told = 0, learned = 0;

  // Findings that are reported when the session ends (StreamEnded).
  RefusedServer refused;
  bool refused_by_us = false;
  std::optional<Refusal> refused_for;  // this side has refused the peer, in either direction
  bool peer_has_ring = false;          // the peer has sent a ring with at least one epoch
  bool needs_ring = false;             // a probed server has no ring
  bool owes_core = false;              // the peer suspects this node, and this stream does not send it this node's core
  bool shows_other_keys = false;       // a probe found an epoch that this node does not know
};

}  // namespace quorumor
