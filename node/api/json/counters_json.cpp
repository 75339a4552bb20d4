#include "node/api/json/counters_json.h"

#include "node/api/json/answers.h"

namespace quorumor {

namespace json = boost::json;

namespace {

json::value json_u64(std::uint64_t value) { return api::to_json(api::U64(value)); }

constexpr std::array<const char*, kMessageKinds> kMessageNames = {"ping",      "ack",   "nack", "relay",
                                                                  "relayed",   "hint",  "want", "epoch_key_request",
                                                                  "epoch_key", "answer"};

json::object messages_json(const std::array<std::uint64_t, kMessageKinds>& counts) {
  json::object out;
  for (std::size_t i = 0; i < kMessageKinds; ++i) out[message_name(i)] = json_u64(counts[i]);
  return out;
}

json::object drops_json(const Counters& c) {
  json::object out;
  for (std::size_t i = 0; i < kDropReasons; ++i) out[to_string(static_cast<DropReason>(i))] = json_u64(c.dropped[i]);
  return out;
}

json::object refusals_json(const Counters& c) {
  json::object announcements_refused;
  for (std::size_t i = 0; i < kAnnouncementRefusals; ++i) {
    announcements_refused[to_string(static_cast<AnnouncementRefusal>(i))] = json_u64(c.announcements_refused[i]);
  }
  return announcements_refused;
}

}  // namespace

json::object counters_json(const Counters& c) {
  json::object out;
  out["datagrams_in"] = json_u64(c.datagrams_in);
  out["datagrams_out"] = json_u64(c.datagrams_out);
  out["bytes_in"] = json_u64(c.bytes_in);
  out["bytes_out"] = json_u64(c.bytes_out);
  out["gossip_bytes_out"] = json_u64(c.gossip_bytes_out);
  out["dropped"] = drops_json(c);
  out["messages_in"] = messages_json(c.messages_in);
  out["messages_out"] = messages_json(c.messages_out);
  out["introductions_in"] = json_u64(c.introductions_in);
  out["introductions_out"] = json_u64(c.introductions_out);
  out["rumors_known"] = json_u64(c.rumors_known);
  out["rumors_accepted"] = json_u64(c.rumors_accepted);
  out["rumors_bad_signature"] = json_u64(c.rumors_bad_signature);
  out["rumors_orphaned"] = json_u64(c.rumors_orphaned);
  out["rumors_lapsed"] = json_u64(c.rumors_lapsed);
  out["rumors_refused"] = json_u64(c.rumors_refused);
  out["members_refused"] = json_u64(c.members_refused);
  out["members_forgotten"] = json_u64(c.members_forgotten);
  out["conflicts"] = json_u64(c.conflicts);
  out["signature_checks"] = json_u64(c.signature_checks);
  out["announcements_accepted"] = json_u64(c.announcements_accepted);
  out["chains_left"] = json_u64(c.chains_left);
  out["announcements_refused"] = refusals_json(c);
  out["keys_requested"] = json_u64(c.keys_requested);
  out["keys_taken"] = json_u64(c.keys_taken);
  out["keys_given"] = json_u64(c.keys_given);
  out["keys_refused"] = json_u64(c.keys_refused);
  out["rotations"] = json_u64(c.rotations);
  out["retirements"] = json_u64(c.retirements);
  out["epochs_retired"] = json_u64(c.epochs_retired);
  out["epochs_wiped"] = json_u64(c.epochs_wiped);
  out["probes"] = json_u64(c.probes);
  out["probes_failed"] = json_u64(c.probes_failed);
  out["hints_in"] = json_u64(c.hints_in);
  out["hints_out"] = json_u64(c.hints_out);
  out["verifications"] = json_u64(c.verifications);
  out["accusations_signed"] = json_u64(c.accusations_signed);
  out["last_probes"] = json_u64(c.last_probes);
  out["last_looks"] = json_u64(c.last_probes);  // the name in release ca616dc
  out["wants_for_accusations"] = json_u64(c.wants_for_accusations);
  out["nacks_sent"] = json_u64(c.nacks_sent);
  out["relays_declined"] = json_u64(c.relays_declined);
  out["last_probes_extended"] = json_u64(c.last_probes_extended);
  out["frames_of_evicted"] = json_u64(c.frames_of_evicted);
  out["messages_unsound"] = json_u64(c.messages_unsound);
  out["verdicts_over_limit"] = json_u64(c.verdicts_over_limit);
  out["gaps"] = json_u64(c.gaps);
  out["refutations"] = json_u64(c.refutations);
  out["streams_in"] = json_u64(c.streams_in);
  out["streams_out"] = json_u64(c.streams_out);
  out["streams_refused"] = json_u64(c.streams_refused);
  out["syncs"] = json_u64(c.syncs);
  out["events_sent"] = json_u64(c.events_sent);
  out["events_delivered"] = json_u64(c.events_delivered);
  out["events_out_of_time"] = json_u64(c.events_out_of_time);
  out["events_too_old"] = json_u64(c.events_too_old);
  out["events_over_quota"] = json_u64(c.events_over_quota);
  out["events_wanted"] = json_u64(c.events_wanted);
  out["events_recovered"] = json_u64(c.events_recovered);
  out["frames_too_old"] = json_u64(c.frames_too_old);
  out["unknown_rumors"] = json_u64(c.unknown_rumors);
  out["unknown_messages"] = json_u64(c.unknown_messages);
  out["unknown_stream_frames"] = json_u64(c.unknown_stream_frames);
  out["unknown_fields"] = json_u64(c.unknown_fields);
  return out;
}

json::object counters_json(const DriverCounters& c, json::object out) {
  out["datagrams_lost"] = json_u64(c.datagrams_lost);
  out["datagrams_unsent"] = json_u64(c.datagrams_unsent);
  out["streams_accepted"] = json_u64(c.streams_accepted);
  out["streams_refused"] = json_u64(c.streams_refused);
  out["streams_displaced"] = json_u64(c.streams_displaced);
  out["streams_over_rate"] = json_u64(c.streams_over_rate);
  out["streams_undialled"] = json_u64(c.streams_undialled);
  out["accept_failures"] = json_u64(c.accept_failures);
  out["write_failures"] = json_u64(c.write_failures);
  out["events_refused"] = json_u64(c.events_refused);
  return out;
}

json::object counters_json(const HandlerCounters& c) {
  json::object out;
  out["runs"] = json_u64(c.runs);
  out["failures"] = json_u64(c.failures);
  out["timeouts"] = json_u64(c.timeouts);
  out["events_dropped"] = json_u64(c.dropped);
  return out;
}

const char* message_name(std::size_t kind) noexcept { return kMessageNames[kind]; }

}  // namespace quorumor
