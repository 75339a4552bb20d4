#include "node/api/metrics.h"

#include "membership/table/precedence.h"
#include "node/api/expiry_watch.h"

namespace quorumor {
namespace {

template <class From>
struct CounterRow {
  const char* name;
  std::uint64_t From::*member;
  const char* help;
};

constexpr CounterRow<Counters> kCounters[] = {
    {"datagrams_in", &Counters::datagrams_in, "Datagrams received."},
    {"datagrams_out", &Counters::datagrams_out, "Datagrams sent."},
    {"bytes_in", &Counters::bytes_in, "Bytes of datagrams received."},
    {"bytes_out", &Counters::bytes_out, "Bytes of datagrams sent."},
    {"gossip_bytes_out", &Counters::gossip_bytes_out, "Bytes of datagrams that carried gossip alone."},
    {"messages_unsound", &Counters::messages_unsound,
     "Malformed messages that were not sent. Any value above 0 is a bug."},
    {"introductions_in", &Counters::introductions_in, "Introductions received."},
    {"introductions_out", &Counters::introductions_out, "Introductions sent."},
    {"rumors_known", &Counters::rumors_known, "Rumors that changed nothing."},
    {"rumors_accepted", &Counters::rumors_accepted, "New rumors accepted."},
    {"rumors_bad_signature", &Counters::rumors_bad_signature, "Rumors with a wrong signature."},
    {"rumors_orphaned", &Counters::rumors_orphaned, "Rumors that depend on an unknown record."},
    {"rumors_lapsed", &Counters::rumors_lapsed, "Rumors dropped because the record that they depend on never arrived."},
    {"rumors_refused", &Counters::rumors_refused, "Rumors that were unauthorized, malformed or over a limit."},
    {"members_refused", &Counters::members_refused, "New members refused because members_max was reached."},
    {"members_forgotten", &Counters::members_forgotten, "Departed members removed from the list."},
    {"events_sent", &Counters::events_sent, "User events sent by this node."},
    {"events_delivered", &Counters::events_delivered, "User events delivered to the application, including its own."},
    {"events_out_of_time", &Counters::events_out_of_time, "User events past their TTL, or ahead of this clock."},
    {"events_too_old", &Counters::events_too_old, "User events older than the exact record of deliveries."},
    {"events_over_quota", &Counters::events_over_quota, "User events dropped by their sender's rate limit."},
    {"events_wanted", &Counters::events_wanted, "Requests for missed user events."},
    {"events_recovered", &Counters::events_recovered, "User events delivered after they had been asked for."},
    {"queries_sent", &Counters::queries_sent, "Queries that this node asked."},
    {"answers_taken", &Counters::answers_taken, "Answers to this node's queries."},
    {"answers_refused", &Counters::answers_refused, "Answers that were late, repeated, or not asked for."},
    {"announcements_accepted", &Counters::announcements_accepted, "Epoch announcements and retirements accepted."},
    {"chains_left", &Counters::chains_left, "Provisional key chains abandoned because three members showed another."},
    {"keys_requested", &Counters::keys_requested, "Epoch keys that this node asked for."},
    {"keys_taken", &Counters::keys_taken, "Epoch keys that this node was given."},
    {"keys_given", &Counters::keys_given, "Epoch keys that this node gave."},
    {"keys_refused", &Counters::keys_refused, "Requests for epoch keys that were refused."},
    {"rotations", &Counters::rotations, "Epochs that this node began."},
    {"retirements", &Counters::retirements, "Retirements that this node announced."},
    {"epochs_retired", &Counters::epochs_retired, "Retirements that this node obeyed."},
    {"epochs_wiped", &Counters::epochs_wiped, "Epoch keys wiped after their retirement."},
    {"unknown_rumors", &Counters::unknown_rumors, "Rumors of a later release that were skipped."},
    {"unknown_messages", &Counters::unknown_messages, "Messages of a later release that were skipped."},
    {"unknown_stream_frames", &Counters::unknown_stream_frames, "Stream frames of a later release that were skipped."},
    {"unknown_fields", &Counters::unknown_fields, "Record fields of a later release that were skipped."},
    {"frames_too_old", &Counters::frames_too_old,
     "Frames dropped because their sender lacks a feature of the cluster."},
    {"conflicts", &Counters::conflicts, "Conflicting claims of one member."},
    {"signature_checks", &Counters::signature_checks, "Signatures verified."},
    {"probes", &Counters::probes, "Members probed."},
    {"probes_failed", &Counters::probes_failed, "Probes that nobody answered."},
    {"hints_in", &Counters::hints_in, "Requests to probe a member, received as an observer."},
    {"hints_out", &Counters::hints_out, "Requests to probe a member, sent to observers."},
    {"verifications", &Counters::verifications, "Probes started because of a hint or an accusation."},
    {"accusations_signed", &Counters::accusations_signed, "Accusations signed; a batch counts once."},
    {"last_probes", &Counters::last_probes, "Last probes of accused members."},
    {"last_looks", &Counters::last_probes, "The same as quorumor_last_probes_total, under its first name."},
    {"wants_for_accusations", &Counters::wants_for_accusations, "Requests for missing accusations."},
    {"nacks_sent", &Counters::nacks_sent, "Relayed pings reported as not answered."},
    {"relays_declined", &Counters::relays_declined, "Relayed pings that this node did not try to pass on."},
    {"last_probes_extended", &Counters::last_probes_extended,
     "Last probes that were inconclusive and continued over TLS."},
    {"frames_of_evicted", &Counters::frames_of_evicted, "Frames refused because their sender is evicted."},
    {"verdicts_over_limit", &Counters::verdicts_over_limit,
     "Revocations and forced leaves dropped because the list is full."},
    {"gaps", &Counters::gaps, "Times that this process stalled for longer than a probe timeout."},
    {"refutations", &Counters::refutations, "Suspicions of itself that this node refuted."},
    {"streams_in", &Counters::streams_in, "Streams that peers opened."},
    {"streams_out", &Counters::streams_out, "Streams that this node opened."},
    {"streams_refused", &Counters::streams_refused, "Streams whose peer was refused."},
    {"syncs", &Counters::syncs, "Joins and syncs that have succeeded."},
    {"sync_bytes_in", &Counters::sync_bytes_in, "Bytes received in joins and syncs."},
    {"sync_bytes_out", &Counters::sync_bytes_out, "Bytes sent in joins and syncs."},
};

constexpr CounterRow<DriverCounters> kDriverCounters[] = {
    {"driver_datagrams_lost", &DriverCounters::datagrams_lost,
     "Datagrams dropped by the kernel because the receive buffer was full."},
    {"driver_datagrams_unsent", &DriverCounters::datagrams_unsent, "Datagrams that the kernel refused to send."},
    {"driver_streams_accepted", &DriverCounters::streams_accepted, "TCP connections accepted."},
    {"driver_streams_refused", &DriverCounters::streams_refused, "TCP connections closed at once, over a cap."},
    {"driver_streams_displaced", &DriverCounters::streams_displaced,
     "TCP connections that had not authenticated and made room for another."},
    {"driver_streams_over_rate", &DriverCounters::streams_over_rate, "Streams closed by the TLS handshake rate limit."},
    {"driver_streams_undialled", &DriverCounters::streams_undialled, "Streams not opened, over a cap."},
    {"driver_accept_failures", &DriverCounters::accept_failures, "TCP connections that could not be accepted."},
    {"driver_write_failures", &DriverCounters::write_failures, "Files that could not be written."},
    {"driver_events_refused", &DriverCounters::events_refused, "Events blocked by this node's [events] rules."},
};

constexpr CounterRow<HandlerCounters> kHandlerCounters[] = {
    {"handler_runs", &HandlerCounters::runs, "Programs that handlers have started."},
    {"handler_failures", &HandlerCounters::failures, "Programs that did not start, or ended with an error."},
    {"handler_timeouts", &HandlerCounters::timeouts, "Programs that were killed after their time limit."},
    {"handler_events_dropped", &HandlerCounters::dropped, "Events dropped because a handler's queue was full."},
};

// One family after another; a family's help and type once, before its series.
class Text {
 public:
  void counter(const std::string& name, const char* help) { family(name + "_total", help, "counter"); }
  void gauge(const std::string& name, const char* help) { family(name, help, "gauge"); }
  void value(std::uint64_t value) { out_ += name_ + " " + std::to_string(value) + "\n"; }
  void labelled(const char* label, const char* word, std::uint64_t value) {
    out_ += name_ + "{" + label + "=\"" + word + "\"} " + std::to_string(value) + "\n";
  }
  void single(const std::string& name, const char* help, std::uint64_t number) {
    gauge(name, help);
    value(number);
  }
  std::string finish() && {
    out_.pop_back();
    return std::move(out_);
  }

 private:
  void family(const std::string& name, const char* help, const char* type) {
    name_ = "quorumor_" + name;
    out_ += "# HELP " + name_ + " " + help + "\n# TYPE " + name_ + " " + type + "\n";
  }
  std::string name_, out_;
};

template <class From, std::size_t N>
void add_counters(Text& out, const CounterRow<From> (&rows)[N], const From& from) {
  for (const CounterRow<From>& row : rows) {
    out.counter(row.name, row.help);
    out.value(from.*row.member);
  }
}

void add_arrays(Text& out, const Stats& stats) {
  const Counters& c = stats.counters;
  out.counter("dropped", "Datagrams dropped, by reason.");
  for (std::size_t i = 0; i < kDropReasons; ++i) {
    out.labelled("reason", to_string(static_cast<DropReason>(i)), c.dropped[i]);
  }
  out.counter("over_budget", "Requests of members refused by rate limits, by channel.");
  for (std::size_t i = 0; i < kChannels; ++i) {
    out.labelled("channel", to_string(static_cast<Channel>(i)), stats.over_budget[i]);
  }
  out.counter("announcements_refused", "Epoch announcements refused, by reason.");
  for (std::size_t i = 0; i < kAnnouncementRefusals; ++i) {
    out.labelled("reason", to_string(static_cast<AnnouncementRefusal>(i)), c.announcements_refused[i]);
  }
  out.counter("messages_in", "Messages received, by kind.");
  for (std::size_t i = 0; i < kMessageKinds; ++i) out.labelled("kind", message_name(i), c.messages_in[i]);
  out.counter("messages_out", "Messages sent, by kind.");
  for (std::size_t i = 0; i < kMessageKinds; ++i) out.labelled("kind", message_name(i), c.messages_out[i]);
}

}  // namespace

std::string metrics_text(const StatusView& view) {
  Text out;
  add_counters(out, kCounters, view.stats.counters);
  add_arrays(out, view.stats);
  add_counters(out, kDriverCounters, view.driver);
  add_counters(out, kHandlerCounters, view.handlers);
  out.gauge("members", "Members by state, this node included, without those that have lapsed.");
  for (std::size_t i = 1; i < view.stats.by_state.size(); ++i) {  // all but unknown
    const auto state = static_cast<MemberState>(i);
    const std::size_t unheard = state == MemberState::alive ? view.stats.unconfirmed : 0;
    out.labelled("state", to_string(state), view.stats.by_state[i] - unheard);
  }
  out.labelled("state", kUnconfirmed, view.stats.unconfirmed);
  out.single("members_lapsed", "Members that no longer count for the quorum: long gone, or never heard.",
             view.stats.lapsed);
  out.single("members_failed", "Members that are dead, or do not answer this node's probes.", view.stats.failed);
  out.single("members_old_protocol", "Live members that do not speak protocol 2.", view.stats.protocol_1_members);
  out.single("keymasters_alive", "Keymasters that are alive and not failed, this node included.",
             view.stats.keymasters);
  out.single("floors", "Tombstones of forgotten members.", view.stats.floors);
  out.single("joined", "1 once this node is in a cluster.", view.stats.joined ? 1 : 0);
  out.single("health", "Local health: 0 healthy, up to 7.", static_cast<std::uint64_t>(view.stats.health));
  out.single("epoch", "The newest epoch whose key is held; 0: none.", view.stats.epoch.value);
  out.single("queued_rumors", "Rumors that wait to be passed on.", view.stats.queued_rumors);
  out.single("disk_failing", "1 while the newest write of some file of the state directory has failed.",
             view.disk.failing ? 1 : 0);
  out.single("streams_open", "Streams open now.", view.open_streams);
  out.single("observers", "Observers per member.", view.stats.quorum.observers);
  out.single("observers_needed", "Observers that must agree on a death.", view.stats.quorum.threshold);
  out.single("liars_tolerated", "Lying members that the quorum tolerates.", view.stats.quorum.tolerated);
  out.single("quorum", "1 if enough observers are alive to declare a death.", view.stats.quorum.quorum ? 1 : 0);
  out.single("ring_epochs", "Live epochs in the ring.", view.stats.ring_live);
  out.single("ring_keys", "Live epochs whose key this node holds.", view.stats.ring_keys);
  out.single("ring_retired", "Retired epochs, still readable until they are wiped.", view.stats.ring_retired);
  out.single("retired_floor", "The highest retired epoch.", view.stats.retired_floor.value);
  out.single("retirement_pending", "1 while a retirement is announced and its conditions are not met here.",
             view.retirement_pending ? 1 : 0);
  out.single("foreign_chains", "Separately bootstrapped key chains seen in this cluster.", view.stats.foreign_chains);
  out.single("census", "Live members that the newest epoch's keymaster knew; 0: not stated.", view.stats.census);
  out.single("eclipsed", "1 if this node knows less than 25 % of the census. It may be cut off.",
             view.stats.joined && !view.stats.knows_enough ? 1 : 0);
  out.single("lacks_members", "1 if members_max leaves no room for some member: this node declares nobody dead.",
             view.stats.joined && !view.stats.holds_all ? 1 : 0);
  out.single("view_members", "Members that this node probes in turn and gossips to (view_max); 0: all.",
             view.stats.view);
  out.single("address_conflicts", "Pairs of members that claim one address.", view.stats.address_conflicts.size());
  out.single("key_memory_unlocked_bytes", "Memory for keys that the kernel did not lock: it may be written to swap.",
             view.secret_memory.unlocked);
  out.single("revocations", "Revocations held.", view.stats.revocations);
  out.single("force_leaves", "Forced leaves held.", view.stats.force_leaves);
  out.single("proofs", "Members evicted for signing conflicting records.", view.stats.proofs);
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(view.uptime).count();
  out.single("uptime_seconds", "Seconds since the agent started.", static_cast<std::uint64_t>(seconds));
  const std::int64_t expiry = unix_seconds(view.not_after);
  out.single("credential_expiry_seconds", "When this node's credential expires, Unix time.",
             static_cast<std::uint64_t>(expiry < 0 ? 0 : expiry));
  out.single("credential_warning", "0; 1 in its last 30 days, 2 in the last 7, 3 on the last, 4 once expired.",
             static_cast<std::uint64_t>(expiry_stage(view.not_after, view.now)));
  return std::move(out).finish();
}

}  // namespace quorumor
