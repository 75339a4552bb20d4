// What one core reports: its counters and gauges, and views of its members.
#pragma once

#include "membership/parts/limits/channel.h"
#include "membership/parts/peers/contacts.h"
#include "membership/parts/results/counters.h"
#include "membership/parts/results/hindrance.h"
#include "membership/parts/results/output.h"
#include "membership/table/policy.h"
#include "wire/frame.h"

#include <array>
#include <optional>
#include <vector>

namespace quorumor {

// Two members that claim the same address (membership/detect/address_conflicts.h).
struct AddressConflict {
  std::string silent, other;  // names; `silent` does not answer at the address
  Endpoint endpoint;
};

// How this node sends to a member.
enum class PathKind : std::uint8_t {
  none,     // no path has answered yet
  direct,   // by UDP to an address that the member claims
  punched,  // by UDP to an address of the member's router
  relayed,  // through one of the member's relays
  stream    // in a TLS connection
};
const char* to_string(PathKind kind) noexcept;  // "none", "direct", "punched", "relayed", "tcp"

// This node's own place in the network.
struct NetworkView {
  bool is_hidden = false;            // members cannot reach it unasked, so it uses relays
  bool has_udp = true;               // false: it sends all frames by TCP
  std::optional<Endpoint> observed;  // its address as members see it, if that is not one that it claims
  std::vector<std::string> relays;   // names
  std::size_t relays_for = 0;        // members that use this node as a relay
};

struct Stats {
  Counters counters;
  std::vector<std::uint64_t> over_budget;  // by Channel: what members were refused (defense/quota/member_quotas.h)
  Epoch epoch;                             // the newest epoch whose key is held; 0: none
  std::size_t ring_live = 0, ring_keys = 0, ring_retired = 0;  // live epochs; those with keys; retired, still readable
  Epoch retired_floor;
  int health = 0;                         // 0 (healthy) to 7
  std::array<std::size_t, 7> by_state{};  // by MemberState, including this node, without lapsed members
  std::size_t unconfirmed = 0;            // Alive members that this process has not heard from (MemberView::met)
  std::size_t lapsed = 0;                 // in any state: they neither rank nor count (standing.h)
  std::size_t floors = 0;                 // claims of members that were forgotten (membership/table/floors.h)
  std::size_t failed = 0;                 // in any state, lapsed or not (MemberView::failed)
  std::size_t failed_alive = 0;           // those of them that by_state counts as Alive, and `unconfirmed` does not
  std::size_t failed_live = 0;            // the failed members that by_state counts as Alive or Suspect
  std::size_t keymasters = 0;             // Alive or Suspect and not failed, this node included
  Hindrance hindrance = Hindrance::none;  // why this node may not act on a quorum
  QuorumView quorum;
  std::size_t census = 0;  // how many live members the newest epoch's keymaster knew; 0: not stated
  bool knows_enough =
      true;               // this node knows enough of them; false: possibly eclipsed (membership/parts/peers/census.h)
  bool may_judge = true;  // it knows enough of them, or once did, to declare members dead
  bool holds_all = true;  // false: a member was refused for want of room, so this node declares nobody dead
  std::size_t view = 0;   // members that this node probes in turn and gossips to; 0: all (partial_view.h)
  bool often_accused = false;  // others find this node silent again and again (membership/state/self_claim.h)
  bool joined = false;
  Generation generation;
  Incarnation incarnation;
  std::uint64_t clones_outbid = 0;  // earlier processes with this identity (membership/state/self_claim.h)
  std::size_t queued_rumors = 0;
  Duration lag{}, recent_lag{};                    // see membership/load/overload.h
  Serial serial;                                   // of this node's own credential
  WallTime not_after;                              // when it expires
  std::size_t revocations = 0, force_leaves = 0;   // held
  std::size_t proofs = 0;                          // held: members whose key has signed what no honest member signs
  std::vector<AddressConflict> address_conflicts;  // at most AddressConflicts::kMost
  std::size_t foreign_chains = 0;  // chains of epochs that do not meet this node's (services/keys/foreign_chains.h)
  Features features = 0;           // switched on in the cluster
  std::size_t old_protocol_members = 0;  // see speaks_old_protocol
  NetworkView network;
};

// What a member uses of this node, by Channel. Valid until the next call into the core.
struct PeerView {
  NodeId id{};
  std::string_view name;
  std::vector<ChannelUse> channels;
};

// A member as queries return it. Valid until the next call into the core.
struct MemberView {
  NodeId id{};
  std::string_view name, zone;
  Bytes credential;  // its signed content: decode_credential gives roles and validity
  MemberState state = MemberState::unknown;
  Instant since;
  WallTime not_after;  // of its credential
  Coordinate at;
  const std::vector<Endpoint>* endpoints = nullptr;  // nullptr: body unknown
  std::optional<Endpoint> proven;                    // the one of them at which it has answered this node
  Endpoint source{};                                 // where its traffic last came from, if it came directly
  Bytes metadata;
  std::uint8_t protocol = 0;  // the highest version that it speaks; 0: body unknown
  Features features = 0;      // that it supports
  std::string_view release;   // empty: not stated
  AnswerPath answers = AnswerPath::none;
  PathKind path = PathKind::none;
  std::string_view relay;               // the relay's name, if `path` is relayed
  bool is_hidden = false;               // it names relays
  std::optional<Duration> heard;        // how long ago its last frame came
  double phi = 0;                       // how unusual its present silence is (round_trips.h)
  std::optional<Duration> round_trip;   // mean, once enough samples are known
  Epoch stated_epoch;                   // the newest epoch that it states that it holds; for this node: that it holds
  std::uint64_t stated_commitment = 0;  // prefix of that epoch's commitment
  bool lapsed = false;                  // it neither ranks nor counts
  bool met = false;                     // this process has heard from it; else Alive only repeats its claim
  bool failed = false;                  // dead, or it stopped answering this node's own probes
  bool self = false;
  bool superseded = false;  // another member holds its name (membership/parts/names.h)
};

}  // namespace quorumor
