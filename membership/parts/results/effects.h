// Effects: facts that one machine has found and that other machines must act on. The machine posts an effect and
// continues. At the end of each call, and of each machine's turn at a timer, the core passes the effects to the
// machines concerned (node/core/effects.cpp).
//
// The oldest effect goes first. Effects that it causes go to the end of the queue and are handled within the same call,
// as are effects of a change of the ring.
//
// Bound: the input of a call and the operations in progress. A record, a stream, a probe and a member's state change
// cause two effects each at most; an operation that an effect starts (a probe, a stream) ends in a later call. No
// allocation once the list has stopped growing. Not thread-safe.
#pragma once

#include "base/endpoint.h"
#include "membership/table/precedence.h"
#include "wire/stream.h"

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace quorumor {

// This member was just evicted. If it is this node itself, this node is revoked.
struct MemberEvicted {
  NodeId member{};
};

enum class StreamPurpose : std::uint8_t {
  join,
  sync,
  probe  // checks that the peer is alive: hellos, and the server's belief of the client
};

// A stream has ended. Posted for each stream that this node began, and for each inbound stream that succeeded.
struct StreamEnded {
  Endpoint endpoint;
  StreamPurpose purpose = StreamPurpose::join;
  bool succeeded = false;
  std::optional<Refusal> refusal;  // by the peer, which has not authenticated; or by this node if `by_us`
  NodeId peer{};                   // once it has authenticated
  bool inbound = false;            // the peer dialled
  bool by_us = false;
  bool peer_has_ring = false;     // the peer sent a ring
  bool needs_ring = false;        // a probe found that the peer has no ring: it needs another member to sync with it
  bool shows_other_keys = false;  // for a probe: this node does not know the server's newest epoch
  std::string name;               // if by_us: the name in the credential, if an authority has signed it
  std::string clocks;             // if by_us and time was the reason: both times (membership/streams/handshake.h)
  Instant began{};
};

// This member has authenticated on a TCP connection that this node dialled.
struct DialAnswered {
  NodeId member{};
  Endpoint at;
};

// This server has refused this node's authority, so one of the two may lack an order of the root.
struct OtherAuthority {
  Endpoint at;
};

// This node needs a sync with this member, which has records that gossip does not bring.
struct SyncWished {
  NodeId peer{};
  bool by_its_word = false;  // only the member itself says so, unsigned: once in a sync_interval is enough
};

enum class ProbeKind : std::uint8_t { cycle, verify, first, last, check, crash };  // membership/detect/probes.h

struct ProbeResult {
  ProbeKind kind = ProbeKind::cycle;
  NodeId target{};
  Coordinate at;  // of the core held when the probe began; the result does not apply to a later core
  bool answered = false;
  bool over = true;             // false: a cycle probe that neither the target nor a relay has answered yet
  bool by_stream = false;       // the probe also dialled the target
  bool relay_answered = false;  // a relay sent a nack, so this node is not cut off
};

// A verified accusation of this member was new, or its observers have been ranked and this node must probe it.
struct MemberAccused {
  NodeId subject{};
};

// This member is accused in a way that raises no suspicion here, so only this node's own probes can show a crash.
struct ProbeWished {
  NodeId subject{};
};

// This member's last probe must begin now.
struct LastProbeDue {
  NodeId subject{};
};

// A credential or a core of this member was accepted: records that waited for it can be taken now.
struct RecordHeld {
  RumorKind kind = RumorKind::credential;
  NodeId id{};
};

// A new revocation is held, or a proof.
struct RevocationHeld {};

// An order has switched on a further feature.
struct FeatureOrdered {};

// Two records (content || signature), both verified, that contradict each other: the member has signed two stories. Or
// one announcement, verified, whose observers the member has chosen.
struct TwoStories {
  RumorKind kind = RumorKind::core;  // or event
  NodeId of{};
  ByteVector one, other;
};

// This member has been gone for long enough (membership/state/reaper.h).
struct MemberForgotten {
  NodeId member{};
};

// A peer omits this member, which this node holds for alive (membership/state/reaper.h).
struct MemberDenied {
  NodeId member{};
};

// Application events were taken; they are delivered after all events of this call have been taken.
struct EventsHeld {};

// This member answered a probe of the cycle with the same digest as this node's.
struct DigestConfirmed {
  NodeId member{};
};

// This member has a new body, which may name other addresses or relays.
struct BodyChanged {
  NodeId member{};
};

// Members accuse this node: its paths may be broken.
struct SelfAccused {};

// This node has switched to a renewed session key: its lasting connections need new keys too.
struct SessionKeySwitched {};

using Effect =
    std::variant<MemberEvicted, StreamEnded, SyncWished, ProbeResult, MemberAccused, LastProbeDue, RecordHeld,
                 RevocationHeld, TwoStories, EventsHeld, MemberForgotten, MemberDenied, DigestConfirmed, BodyChanged,
                 SelfAccused, DialAnswered, FeatureOrdered, SessionKeySwitched, OtherAuthority, ProbeWished>;

class Effects {
 public:
  template <class Kind>
  void post(Kind effect) {
    waiting_.emplace_back(std::in_place_type<Kind>, std::move(effect));
  }
  // Takes the oldest effect; empty if there is none.
  std::optional<Effect> next() {
    if (next_ < waiting_.size()) return std::move(waiting_[next_++]);
    waiting_.clear();
    next_ = 0;
    return std::nullopt;
  }

 private:
  std::vector<Effect> waiting_;
  std::size_t next_ = 0;  // effects before this index are handled
};

}  // namespace quorumor
