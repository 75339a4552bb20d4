// The table of the core's counters. The struct, the status, the metrics, the library's stats() and the simulator's sums
// all follow from it (node/core/counter_list.h). A service declares its counters in its own folder instead.
//
// Counters only grow. What peers cause is counted here, never logged per packet.
#pragma once

#include "wire/frame.h"
#include "wire/message.h"

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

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
  forked,      // conflicts with an announcement of the same signer, or follows one whose key it has withheld
  // Postponed, and counted each time. It is dated in the future or exceeds the pace of rotations, or this node still
  // lacks the preceding epoch's key or the revocations that it cites.
  not_now
};
inline constexpr std::size_t kAnnouncementRefusals = 9;
const char* to_string(AnnouncementRefusal reason) noexcept;  // one word, for metrics

// ONE(name, help) is one number. BY(name, Enum, size, label, help) is an array with one number for each enumerator.
// The name is the member, the JSON field and, as quorumor_NAME_total, the metric. Released names must stay.
// clang-format off
#define QUORUMOR_COUNTERS(ONE, BY) \
  ONE(datagrams_in, "Datagrams received.") \
  ONE(datagrams_out, "Datagrams sent.") \
  ONE(bytes_in, "Bytes of datagrams received.") \
  ONE(bytes_out, "Bytes of datagrams sent.") \
  ONE(gossip_bytes_out, "Bytes of datagrams that carried gossip alone.") \
  BY(dropped, DropReason, kDropReasons, reason, "Datagrams dropped, by reason.") \
  BY(messages_in, MessageKind, kMessageKinds, kind, "Messages received, by kind.") \
  BY(messages_out, MessageKind, kMessageKinds, kind, "Messages sent, by kind.") \
  ONE(introductions_in, "Introductions received.") \
  ONE(introductions_out, "Introductions sent.") \
  ONE(rumors_known, "Rumors that changed nothing.") \
  ONE(rumors_accepted, "New rumors accepted.") \
  ONE(rumors_bad_signature, "Rumors with a wrong signature.") \
  ONE(rumors_orphaned, "Rumors that depend on an unknown record.") \
  ONE(rumors_lapsed, "Rumors dropped because the record that they depend on never arrived.") \
  ONE(rumors_refused, "Rumors that were unauthorized, malformed or over a limit.") \
  ONE(members_refused, "New members refused because members_max was reached.") \
  ONE(members_forgotten, "Departed members removed from the list.") \
  ONE(conflicts, "Conflicting claims of one member.") \
  ONE(signature_checks, "Signatures verified.") \
  ONE(announcements_accepted, "Epoch announcements and retirements accepted.") \
  ONE(chains_left, "Provisional or unshared key chains abandoned because members showed another.") \
  BY(announcements_refused, AnnouncementRefusal, kAnnouncementRefusals, reason, \
     "Epoch announcements refused, by reason.") \
  ONE(keys_requested, "Epoch keys that this node asked for.") \
  ONE(keys_taken, "Epoch keys that this node was given.") \
  ONE(keys_given, "Epoch keys that this node gave.") \
  ONE(keys_refused, "Requests for epoch keys that were refused.") \
  ONE(rotations, "Epochs that this node began.") \
  ONE(retirements, "Retirements that this node announced.") \
  ONE(epochs_retired, "Retirements that this node obeyed.") \
  ONE(epochs_wiped, "Epoch keys wiped after their retirement.") \
  ONE(session_keys_renewed, "Session keys that this node made after a rotation.") \
  ONE(probes, "Members probed.") \
  ONE(probes_failed, "Probes that nobody answered.") \
  ONE(hints_in, "Requests to probe a member, received as an observer.") \
  ONE(hints_out, "Requests to probe a member, sent to observers.") \
  ONE(verifications, "Probes started because of a hint or an accusation.") \
  ONE(accusations_signed, "Accusations signed; a batch counts once.") \
  ONE(last_probes, "Last probes of accused members.") \
  ONE(wants_for_accusations, "Requests for missing accusations.") \
  ONE(nacks_sent, "Relayed pings reported as not answered.") \
  ONE(relays_declined, "Relayed pings that this node did not try to pass on.") \
  ONE(last_probes_extended, "Last probes that were inconclusive and continued over TLS.") \
  ONE(frames_of_evicted, "Frames refused because their sender is evicted.") \
  ONE(messages_unsound, "Malformed messages that were not sent. Any value above 0 is a bug.") \
  ONE(stalls, "Times that a timer of this process ran late by 5 % of a probe timeout or more.") \
  ONE(gaps, "Times that this process stalled for longer than a probe timeout.") \
  ONE(refutations, "Suspicions of itself that this node refuted.") \
  ONE(streams_in, "Streams that peers opened.") \
  ONE(streams_out, "Streams that this node opened.") \
  ONE(streams_refused, "Streams whose peer was refused.") \
  ONE(syncs, "Joins and syncs that have succeeded.") \
  ONE(sync_bytes_in, "Bytes received in joins and syncs.") \
  ONE(sync_bytes_out, "Bytes sent in joins and syncs.") \
  ONE(frames_too_old, "Frames dropped because their sender lacks a feature of the cluster.") \
  ONE(unknown_rumors, "Rumors of a later release that were skipped.") \
  ONE(unknown_messages, "Messages of a later release that were skipped.") \
  ONE(unknown_stream_frames, "Stream frames of a later release that were skipped.") \
  ONE(unknown_fields, "Record fields of a later release that were skipped.") \
  ONE(frames_carried, "Frames that this node passed on as a relay.") \
  ONE(bytes_carried, "Bytes that this node passed on as a relay.") \
  ONE(frames_not_carried, "Frames that this node did not pass on: no path, or over relay_bandwidth.") \
  ONE(relays_replaced, "Relays that this node replaced because they failed its test.") \
  ONE(holes_punched, "Direct paths found to hidden members.") \
  ONE(tunnels_opened, "Streams that ran in frames because TCP could not connect.") \
  ONE(datagrams_split, "Datagrams sent in parts because of a small MTU.") \
  ONE(bytes_out_in_zone, "Bytes of datagrams and streams sent to members of this node's zone.") \
  ONE(bytes_out_across_zones, "Bytes of datagrams and streams sent to members of other zones.")
// clang-format on

#define QUORUMOR_COUNTER_MEMBER(name, help) std::uint64_t name = 0;
#define QUORUMOR_COUNTER_ARRAY(name, Enum, size, label, help) std::array<std::uint64_t, size> name{};

struct Counters {
  QUORUMOR_COUNTERS(QUORUMOR_COUNTER_MEMBER, QUORUMOR_COUNTER_ARRAY)
  // The size is only a capacity, and must be raised if the services declare more counters.
  std::array<std::uint64_t, 128> of_services{};  // the counters of all declared services, in their order
};

// A service's counters by name: `++counters_["events_sent"]`. The compiler looks the name up in kTable, the service's
// array of ServiceCounter, and refuses an unknown one.
template <const auto& kTable>
class OwnCounters {
 public:
  struct Name {
    consteval Name(const char* name) {
      while (kTable[index].name != name) ++index;
    }
    std::size_t index = 0;
  };

  // `values`: ServiceHost::own_counters.
  explicit OwnCounters(std::span<std::uint64_t> values) noexcept : values_(values) {}
  std::uint64_t& operator[](Name name) const noexcept { return values_[name.index]; }

 private:
  std::span<std::uint64_t> values_;
};

}  // namespace quorumor
