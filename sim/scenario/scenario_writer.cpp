#include "sim/scenario/scenario_writer.h"

#include "membership/parts/settings/config_keys.h"
#include "node/core/services.h"
#include "sim/scenario/words.h"

#include <concepts>
#include <span>

namespace quorumor::sim {
namespace {

// The exact value of count / unit. Requires: `unit` is a power of ten.
std::string exact_decimal(std::int64_t count, std::int64_t unit) {
  std::string fraction = std::to_string(unit + count % unit).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return std::to_string(count / unit) + (fraction.empty() ? "" : "." + fraction);
}

// A TOML text that grows line by line. Empty optionals and empty tables are left out.
class TomlLines {
 public:
  const std::string& text() const { return text_; }
  void begin_table(std::string_view header) { header_ = header; }

  void put(std::string_view key, std::string_view value) { put_raw(key, in_quotes(value)); }
  void put(std::string_view key, bool value) { put_raw(key, value ? "true" : "false"); }
  void put(std::string_view key, std::integral auto value) { put_raw(key, std::to_string(value)); }
  void put(std::string_view key, Duration value) { put(key, exact_decimal(value.count(), Duration{1s}.count()) + "s"); }
  void put(std::string_view key, const Picks& value) { put_changed(key, value.text); }
  template <class T>
  void put(std::string_view key, const std::optional<T>& value) {
    if (value) put(key, *value);
  }
  template <class T>
  void put_changed(std::string_view key, const T& value, const T& initial = {}) {
    if (value != initial) put(key, value);
  }
  void put_share(std::string_view key, std::optional<std::uint32_t> ppm) {
    if (ppm) put(key, exact_decimal(*ppm, kAllPpm / 100) + "%");
  }
  void put_word(std::string_view key, std::span<const std::string_view> words, auto value) {
    put(key, words[static_cast<std::size_t>(value)]);
  }
  void put_words(std::string_view key, std::span<const std::string_view> words, const auto& values) {
    std::string list;
    for (const auto value : values)
      list += (list.empty() ? "" : ", ") + in_quotes(words[static_cast<std::size_t>(value)]);
    put_raw(key, "[" + list + "]");
  }

 private:
  static std::string in_quotes(std::string_view value) { return std::string(1, '"').append(value).append(1, '"'); }

  void put_raw(std::string_view key, std::string_view value) {
    if (!header_.empty()) text_.append("\n").append(header_).append("\n");
    header_ = {};
    text_.append(key).append(" = ").append(value).append("\n");
  }

  std::string text_;
  std::string_view header_;  // of a table that has no key yet
};

void write_parameters(TomlLines& out, const ClusterParameters& parameters) {
  const ClusterParameters initial;
  if (parameters.suite == Suite::aes256_gcm) out.put("suite", kSuites[1]);
  if (parameters.beta_ppm != initial.beta_ppm) out.put_share("beta", parameters.beta_ppm);
  out.put_changed<std::size_t>("epsilon_exponent", parameters.epsilon_exponent, initial.epsilon_exponent);
  out.put_changed("path_attacker", parameters.path_attacker);
  out.put_changed<Duration>("min_interval", parameters.min_interval_s * 1s, initial.min_interval_s * 1s);
}

void write_cluster(TomlLines& out, const Scenario& scenario) {
  const ClusterPart& cluster = scenario.cluster;
  const ClusterPart initial;
  out.begin_table("[cluster]");
  out.put("nodes", cluster.nodes);
  write_parameters(out, cluster.parameters);
  out.put_word("start", kStarts, cluster.start);
  out.put_changed("stagger", cluster.stagger, initial.stagger);
  out.put_changed("joins_by", cluster.joins_by, initial.joins_by);
  out.put_changed("keymasters", cluster.keymasters, initial.keymasters);
  if (cluster.minimum_ppm != kAllPpm) out.put_share("minimum", cluster.minimum_ppm);
  out.put_changed("zones", cluster.zones, initial.zones);
  out.put_changed("signed_zones", cluster.signed_zones);
  out.put_changed("views", cluster.views);
  out.put_changed("voters", cluster.voters);
  out.put_changed("relays", cluster.relays);
  out.put_changed("hybrid_tls", cluster.hybrid_tls);
  out.put_changed("reserved_kinds", cluster.reserved_kinds);
  out.put_share("clock_drift", cluster.clock_drift_ppm);
  out.put_changed("links_active", cluster.links_active);
  out.put_changed("access_rules", scenario.has_rules);
  out.put_changed("calls", scenario.has_calls);
  out.put("slow_program", scenario.slow_program);
  out.put("crashes", cluster.endings ? kEndings[static_cast<std::size_t>(*cluster.endings)] : kEndings.back());
  if (scenario.advertise != Advertise::own) out.put_word("advertise", kAdvertised, scenario.advertise);
}

void write_settings(TomlLines& out, const Config& config) {
  const Config initial = ClusterPart{}.config;
  out.begin_table("[config]");
  for (const ConfigKey& key : declared_settings()) {
    const std::int64_t value = key.read(config);
    if (value == key.read(initial)) continue;
    if (key.is_flag()) {
      out.put(key.name, value != 0);
    } else if (key.is_duration()) {
      out.put(key.name, Duration{value});
    } else {
      out.put(key.name, value);
    }
  }
}

void write_profile(TomlLines& out, const LinkProfile& profile) {
  if (profile.latency) {
    out.put("latency_least", profile.latency->least);
    out.put("latency_most", profile.latency->most);
    out.put_word("latency_shape", kShapes, profile.latency->shape);
  }
  out.put_share("loss", profile.loss_ppm);
  out.put_share("duplication", profile.duplication_ppm);
  out.put_share("reorder", profile.reorder_ppm);
  out.put("reorder_delay", profile.reorder_delay);
}

void write_ports(TomlLines& out, const Ports& ports) {
  out.put_changed("block_udp", ports.is_udp_blocked);
  out.put_changed("close_tcp", ports.is_tcp_closed);
  out.put_changed("datagram_max", ports.datagram_max, Ports{}.datagram_max);
  out.put_changed("segment_max", ports.segment_max, Ports{}.segment_max);
}

void write_networks(TomlLines& out, const Scenario& scenario) {
  out.begin_table("[network]");
  write_profile(out, scenario.network);
  out.put("uplink_kbit", scenario.uplink_kbit);
  out.put("uplink_queue", scenario.uplink_queue);
  for (const ZoneLink& link : scenario.zone_links) {
    out.begin_table("[[zone_link]]");
    out.put("from", link.from);
    out.put("to", link.to);
    write_profile(out, link.profile);
  }
  for (const NatPart& nat : scenario.nats) {
    out.begin_table("[[nat]]");
    out.put("who", nat.who);
    out.put_word("kind", kNats, nat.kind);
    out.put("members_per_router", nat.members_per_router);
    out.put("mapping_timeout", nat.mapping_timeout);
  }
  for (const PortsPart& part : scenario.ports) {
    out.begin_table("[[ports]]");
    out.put("who", part.who);
    write_ports(out, part.ports);
  }
}

void write_workload(TomlLines& out, const Workload& workload) {
  out.begin_table("[workload]");
  out.put_words("kinds", kWorkloadKinds, workload.kinds);
  out.put("pause", workload.pause);
  out.put_changed("bursts", workload.has_bursts);
  out.put_changed("gateways", workload.has_far_pool);
}

void write_action(TomlLines& out, const Action& action) {
  const Action initial;
  out.begin_table("[[action]]");
  out.put_word("do", kActions, action.what);
  out.put("at", action.at);
  out.put("every", action.every);
  out.put("until", action.until);
  out.put("who", action.who);
  out.put("peers", action.peers);
  out.put("for", action.lasts);
  out.put("cpu", action.cpu);
  out.put("offset", action.offset);
  out.put_changed("open", action.open, initial.open);
  out.put_changed("shut", action.shut, initial.shut);
  out.put_changed("one_way", action.one_way);
  out.put_changed("wipe", action.wipe);
  out.put_changed("behind", action.behind);
  out.put_changed("delete", action.deletes);
  out.put_changed("rejects", action.rejects);
  out.put_changed("returns", action.returns);
  out.put_changed("overlap", action.overlaps, initial.overlaps);
  out.put_changed("power_cut", action.cuts_power);
  out.put_changed("new_root", action.changes_root);
  out.put_changed("count", action.count);
  out.put_changed("size", action.size, initial.size);
  out.put_changed("quorum", action.agrees);
  if (action.feature) out.put_word("feature", kFeatures, *action.feature);
  if (action.fall.during != initial.fall.during) out.put_word("during", kDuring, action.fall.during);
  if (action.fall.where != initial.fall.where) out.put_word("where", kWhere, action.fall.where);
  if (action.disk != initial.disk) out.put_word("fault", kDiskFaults, action.disk);
  if (action.nat) out.put("nat", std::string_view(to_string(*action.nat)));
  write_profile(out, action.profile);
  write_ports(out, action.ports);
}

void write_adversary(TomlLines& out, const AdversaryPart& part) {
  const AdversaryPart initial;
  out.begin_table("[[adversary]]");
  out.put("behaviour", part.behaviour);
  out.put("who", part.who);
  out.put("target", part.target);
  out.put_changed("from", part.from);
  out.put("until", part.until);
  out.put_changed("rate", part.rate, initial.rate);
  out.put_changed("delay", part.delay, initial.delay);
  out.put_changed("count", part.count);
  if (part.share_ppm != initial.share_ppm) out.put_share("share", part.share_ppm);
}

}  // namespace

std::string write_scenario(const Scenario& scenario) {
  TomlLines out;
  out.put("seed", scenario.seed);
  out.put("warm_up", scenario.warm_up);
  out.put("duration", scenario.duration);
  write_cluster(out, scenario);
  write_settings(out, scenario.cluster.config);
  write_networks(out, scenario);
  if (scenario.workload) write_workload(out, *scenario.workload);
  for (const Action& action : scenario.actions) write_action(out, action);
  for (const AdversaryPart& part : scenario.adversaries) write_adversary(out, part);
  return out.text();
}

}  // namespace quorumor::sim
