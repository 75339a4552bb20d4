#include "node/api/metrics.h"

#include "membership/table/precedence.h"
#include "node/api/expiry_watch.h"
#include "node/core/services.h"

#include <algorithm>
#include <map>
#include <utility>

namespace quorumor {
namespace {

// One family after another; a family's help and type once, before its series.
class Text {
 public:
  void counter(const std::string& name, std::string_view help) { family(name + "_total", help, "counter"); }
  void gauge(const std::string& name, std::string_view help) { family(name, help, "gauge"); }
  void value(std::uint64_t value) { out_ += name_ + " " + std::to_string(value) + "\n"; }
  void labelled(std::string_view label, std::string_view word, std::uint64_t value) {
    out_ += name_ + "{" + std::string(label) + "=\"" + std::string(word) + "\"} " + std::to_string(value) + "\n";
  }
  void single(const std::string& name, std::string_view help, std::uint64_t number) {
    gauge(name, help);
    value(number);
  }
  std::string finish() && {
    out_.pop_back();
    return std::move(out_);
  }

 private:
  void family(const std::string& name, std::string_view help, const char* type) {
    name_ = "quorumor_" + name;
    out_ += "# HELP " + name_ + " " + std::string(help) + "\n# TYPE " + name_ + " " + type + "\n";
  }
  std::string name_, out_;
};

void add_families(Text& out, const std::string& prefix, const CounterList& counters) {
  std::string_view family;
  for (const CounterValue& c : counters) {
    if (std::exchange(family, c.name) != c.name) out.counter(prefix + std::string(c.name), c.help);
    c.word.empty() ? out.value(c.value) : out.labelled(c.label, c.word, c.value);
  }
}

void add_counters(Text& out, const StatusView& view) {
  add_families(out, "", list_counters(view.stats.counters));
  add_families(out, "driver_", list_counters(view.driver));
  add_families(out, "handler_", list_counters(view.handlers));
  out.counter("over_budget", "Requests of members refused by rate limits, by channel.");
  const std::vector<std::uint64_t>& refused = view.stats.over_budget;  // empty in a Stats that no core has filled
  for (std::size_t i = 0; i < declared_budgets().size(); ++i) {
    out.labelled("channel", declared_budgets()[i].name, i < refused.size() ? refused[i] : 0);
  }
}

void add_joined(Text& out, bool is_joined) {
  out.single("joined", "1 once this node is in a cluster.", is_joined ? 1 : 0);
}

void add_network(Text& out, const NetworkView& network) {
  out.single("hidden", "1 if members cannot reach this node directly, so that it uses relays.",
             network.is_hidden ? 1 : 0);
  out.single("address_translated", "1 if members see this node at an address that it does not advertise.",
             network.observed ? 1 : 0);
  out.single("udp_blocked", "1 if this node sends all frames by TCP.", network.has_udp ? 0 : 1);
  out.single("relays", "Relays that this node uses.", network.relays.size());
  out.single("relay_clients", "Members that use this node as a relay.", network.relays_for);
}

std::string_view take_metrics_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

}  // namespace

std::string absent_node_metrics() {
  Text out;
  add_joined(out, false);
  return std::move(out).finish();
}

std::string label_metrics(std::string_view text, std::string_view pool) {
  const std::string label = "{pool=\"" + std::string(pool) + "\"";
  std::string out;
  while (!text.empty()) {
    std::string line(take_metrics_line(text));
    if (const std::size_t end = line.find_first_of("{ "); !line.starts_with('#') && end != std::string::npos) {
      line.replace(end, 1, label + (line[end] == '{' ? "," : "} "));
    }
    out += (out.empty() ? "" : "\n") + line;
  }
  return out;
}

std::string merge_metrics(const std::vector<std::string>& texts) {
  std::vector<std::string> families;
  std::map<std::string_view, std::size_t> places;  // by the line of help
  for (std::string_view text : texts) {
    std::size_t place = 0;
    bool is_new = false;
    while (!text.empty()) {
      const std::string_view line = take_metrics_line(text);
      if (line.starts_with("# HELP ") || families.empty()) {
        place = places.try_emplace(line, families.size()).first->second;
        is_new = place == families.size();
        if (is_new) families.emplace_back();
      }
      if (is_new || !line.starts_with('#')) families[place].append(line).append("\n");
    }
  }
  std::string out;
  for (const std::string& family : families) out += family;
  if (!out.empty()) out.pop_back();
  return out;
}

std::string metrics_text(const StatusView& view, std::span<const Gauge> of_services) {
  Text out;
  add_counters(out, view);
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
  out.single("members_old_protocol", "Members of release 0.7 or earlier, while protocol-3 is off.",
             view.stats.old_protocol_members);
  out.single("keymasters_alive", "Keymasters that are alive and not failed, this node included.",
             view.stats.keymasters);
  out.single("floors", "Tombstones of forgotten members.", view.stats.floors);
  add_joined(out, view.stats.joined);
  out.single("health", "Local health: 0 healthy, up to 7.", static_cast<std::uint64_t>(view.stats.health));
  out.single("lag_milliseconds",
             "Length of this node's repeated stalls, at its peak in the last 60 probe periods; 0: not overloaded.",
             static_cast<std::uint64_t>(view.stats.recent_lag / 1ms));
  out.single("epoch", "The newest epoch whose key is held; 0: none.", view.stats.epoch.value);
  out.single("queued_rumors", "Rumors that wait to be passed on.", view.stats.queued_rumors);
  out.single("disk_failing", "1 while this node cannot write to its state directory.", view.disk.failing ? 1 : 0);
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
  add_network(out, view.stats.network);
  for (const Gauge& gauge : of_services) out.single(std::string(gauge.name), gauge.help, gauge.value);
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
  const std::int64_t earliest = view.earliest_expiry ? unix_seconds(view.earliest_expiry->not_after) : expiry;
  out.single("earliest_expiry_seconds", "When the first credential of any member expires, Unix time.",
             static_cast<std::uint64_t>(earliest < 0 ? 0 : earliest));
  out.single("credential_warning", "0; 1 in its last 30 days, 2 in the last 7, 3 on the last, 4 once expired.",
             static_cast<std::uint64_t>(expiry_stage(view.not_after, view.now)));
  return std::move(out).finish();
}

}  // namespace quorumor
