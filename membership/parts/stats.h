// Counters and gauges of one core. Counters only grow. What peers cause is counted here, never logged per packet.
#pragma once

#include "membership/parts/channel.h"
#include "membership/parts/contacts.h"
#include "membership/parts/hindrance.h"
#include "membership/parts/output.h"
#include "membership/table/policy.h"
#include "wire/frame.h"

#include <array>
#include <optional>

namespace quorumor {

// Why an announcement was refused.
enum class AnnouncementRefusal : std::uint8_t {
  malformed,
  not_entitled,  // the signer is no keymaster, is evicted, or used a superseded credential
  bad_signature,
  wrong_link,  // its observers are not drawn by the link that its signer's credential demands
  buried,      // retired, or older than the ring keeps: most likely a replay
  unchained,   // extends no announcement that this node knows: a skipped epoch, or an unknown chain
  too_soon,    // within the minimum interval after its predecessor
  forked,      // its signer has announced this epoch before, and no member has given the key for that
  not_now      // postponed: ahead of our clock, of a key, or of the pace; counted each time it is postponed
};
inline constexpr std::size_t kAnnouncementRefusals = 9;
const char* to_string(AnnouncementRefusal reason) noexcept;  // one word, for metrics

struct Counters {
  std::uint64_t datagrams_in = 0, datagrams_out = 0, bytes_in = 0, bytes_out = 0;
  std::uint64_t gossip_bytes_out = 0;  // part of bytes_out: sent by the gossip tick (config: gossip_bandwidth)
  std::array<std::uint64_t, kDropReasons> dropped{};  // by DropReason
  std::array<std::uint64_t, kMessageKinds> messages_in{}, messages_out{};
  std::uint64_t messages_unsound = 0;  // built by this node but unreadable, hence not sent: a bug in this program
  std::uint64_t introductions_in = 0, introductions_out = 0;
  std::uint64_t rumors_known = 0;  // would change nothing: dropped unverified
  std::uint64_t rumors_accepted = 0;
  std::uint64_t rumors_bad_signature = 0;
  std::uint64_t rumors_orphaned = 0;    // depend on a missing record
  std::uint64_t rumors_lapsed = 0;      // of those, waited in vain, or were displaced from the pen
  std::uint64_t rumors_refused = 0;     // not entitled, malformed content, over a limit
  std::uint64_t members_refused = 0;    // of those, new members refused because the table was full
  std::uint64_t members_forgotten = 0;  // gone for long enough, or by command
  std::uint64_t conflicts = 0;          // two different cores at one coordinate
  std::uint64_t signature_checks = 0;
  std::uint64_t frames_of_evicted = 0;  // opened, then refused
  std::uint64_t frames_too_old = 0;     // opened, then refused: the sender lacks a feature that is switched on
  // Skipped, because they are of a later release.
  std::uint64_t unknown_rumors = 0, unknown_messages = 0, unknown_stream_frames = 0, unknown_fields = 0;
  std::uint64_t verdicts_over_limit = 0;  // revocations and force-leaves refused for lack of room
  std::uint64_t probes = 0, probes_failed = 0;
  std::uint64_t refutations = 0;
  std::uint64_t hints_in = 0, hints_out = 0;
  std::uint64_t verifications = 0;       // probes that this observer began because of a hint or an accusation
  std::uint64_t accusations_signed = 0;  // a batch counts once
  std::uint64_t last_probes = 0;
  std::uint64_t wants_for_accusations = 0;
  std::uint64_t nacks_sent = 0;
  std::uint64_t relays_declined = 0;       // of nacks_sent: this node did not try, and said so at once
  std::uint64_t last_probes_extended = 0;  // of last_probes: continued by TLS and more pings to their deadline
  std::uint64_t gaps = 0;                  // how often this process did not run for longer than a probe timeout
  std::uint64_t streams_in = 0, streams_out = 0, streams_refused = 0;
  std::uint64_t syncs = 0;
  std::uint64_t sync_bytes_in = 0, sync_bytes_out = 0;
  std::uint64_t events_sent = 0;             // by this node's own application
  std::uint64_t events_delivered = 0;        // each once, including this node's own
  std::uint64_t events_out_of_time = 0;      // past their TTL, or ahead of this node's clock
  std::uint64_t events_too_old = 0;          // from before this node knew the origin, or far behind its newest
  std::uint64_t events_over_quota = 0;       // above the rate allowed for one origin
  std::uint64_t events_wanted = 0;           // requests for missed events: one per event and request
  std::uint64_t events_recovered = 0;        // of events_delivered, those that had been requested
  std::uint64_t queries_sent = 0;            // of events_sent: this node has asked
  std::uint64_t answers_taken = 0;           // to this node's queries, its own included; at most two a member and query
  std::uint64_t answers_refused = 0;         // from members that were not asked, second ones, and late ones
  std::uint64_t announcements_accepted = 0;  // for epochs and retirements, including this node's own
  std::array<std::uint64_t, kAnnouncementRefusals> announcements_refused{};  // by AnnouncementRefusal
  std::uint64_t chains_left = 0;     // adopted on one member's word, then dropped: three others showed another
  std::uint64_t keys_requested = 0;  // from peers, by this node
  std::uint64_t keys_taken = 0;      // received from a peer, and new to this node
  std::uint64_t keys_given = 0;
  std::uint64_t keys_refused = 0;               // to peers that are not entitled, or are over their limit
  std::uint64_t rotations = 0;                  // announced by this node
  std::uint64_t retirements = 0;                // announced by this node
  std::uint64_t epochs_retired = 0;             // retirements applied
  std::uint64_t epochs_wiped = 0;               // keys wiped from memory and disk
  std::array<std::uint64_t, 48> of_services{};  // the counters of all declared services, in their order
};

// Two members that claim the same address (membership/detect/address_conflicts.h).
struct AddressConflict {
  std::string silent, other;  // names; `silent` does not answer at the address
  Endpoint endpoint;
};

struct Stats {
  Counters counters;
  std::array<std::uint64_t, kChannelsMost>
      over_budget{};  // by Channel: what members were refused (defense/quota/member_quotas.h)
  Epoch epoch;        // the newest epoch whose key is held; 0: none
  std::size_t ring_live = 0, ring_keys = 0, ring_retired = 0;  // live epochs; those with keys; retired, still readable
  Epoch retired_floor;
  int health = 0;                         // 0 (healthy) to 7
  std::array<std::size_t, 7> by_state{};  // by MemberState, including this node, without lapsed members
  std::size_t unconfirmed = 0;            // Alive members that this process has not heard from (MemberView::met)
  std::size_t lapsed = 0;                 // in any state: they neither rank nor count (standing.h)
  std::size_t floors = 0;                 // claims of members that were forgotten (membership/table/floors.h)
  std::size_t failed = 0;                 // in any state, lapsed or not (MemberView::failed)
  std::size_t failed_alive = 0;           // those of them that by_state counts as Alive, and `unconfirmed` does not
  std::size_t keymasters = 0;             // Alive or Suspect and not failed, this node included
  Hindrance hindrance = Hindrance::none;  // why this node may not act on a quorum
  QuorumView quorum;
  std::size_t census = 0;      // how many live members the newest epoch's keymaster knew; 0: not stated
  bool knows_enough = true;    // this node knows enough of them; false: possibly eclipsed (membership/parts/census.h)
  bool may_judge = true;       // it knows enough of them, or once did, to declare members dead
  bool holds_all = true;       // false: a member was refused for want of room, so this node declares nobody dead
  std::size_t view = 0;        // members that this node probes in turn and gossips to; 0: all (partial_view.h)
  bool often_accused = false;  // others find this node silent again and again (membership/state/self_claim.h)
  bool joined = false;
  Generation generation;
  Incarnation incarnation;
  std::uint64_t clones_outbid = 0;  // earlier processes with this identity (membership/state/self_claim.h)
  std::size_t queued_rumors = 0;
  Serial serial;                                   // of this node's own credential
  WallTime not_after;                              // when it expires
  std::size_t revocations = 0, force_leaves = 0;   // held
  std::size_t proofs = 0;                          // held: members whose key has signed what no honest member signs
  std::vector<AddressConflict> address_conflicts;  // at most AddressConflicts::kMost
  std::size_t foreign_chains = 0;      // chains of epochs that do not meet this node's (services/keys/foreign_chains.h)
  Features features = 0;               // switched on in the cluster
  std::size_t protocol_1_members = 0;  // Alive or Suspect, and of a release without protocol 2
};

// What a member uses of this node, by Channel. Valid until the next call into the core.
struct PeerView {
  NodeId id{};
  std::string_view name;
  std::array<ChannelUse, kChannelsMost> channels;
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
  Bytes metadata;
  std::uint8_t protocol = 0;  // the highest version that it speaks; 0: body unknown
  Features features = 0;      // that it supports
  std::string_view release;   // empty: not stated
  AnswerPath answers = AnswerPath::none;
  std::optional<Duration> heard;        // how long ago its last frame came
  double phi = 0;                       // how unusual its present silence is (round_trips.h)
  std::optional<Duration> round_trip;   // mean, once enough samples are known
  Epoch stated_epoch;                   // the newest epoch that it states that it holds; for this node: that it holds
  std::uint64_t stated_commitment = 0;  // prefix of that epoch's commitment
  bool lapsed = false;                  // it neither ranks nor counts
  bool met = false;                     // this process has heard from it; else Alive only repeats its claim
  bool failed = false;                  // dead, or it stopped answering this node's own probes
  bool self = false;
};

}  // namespace quorumor
