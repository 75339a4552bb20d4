#include "agent/settings.h"

#include "agent/serf/access.h"
#include "base/address_range.h"
#include "base/duration_text.h"
#include "base/suggest.h"
#include "base/typed_text.h"
#include "defense/sampling/groups.h"
#include "node/api/address.h"
#include "node/api/http_port.h"
#include "node/core/services.h"
#include "services/events/event_rules.h"
#include "services/keys/cluster_options.h"
#include "services/succession/order/root_text.h"

#include <boost/pfr/tuple_size.hpp>

#include <array>
#include <charconv>

namespace quorumor {
namespace {

using Kind = TomlValue::Kind;
using Problem = std::optional<std::string>;

constexpr std::string_view kKeys = "keys";
constexpr std::string_view kEvents = "events";
constexpr std::string_view kBootstrap = "bootstrap";
constexpr std::string_view kMinimum = kMinimumTable;
constexpr std::string_view kHttp = "http";
constexpr std::string_view kSerfRpc = "serf_rpc";
constexpr std::string_view kNetworks = "networks";
constexpr std::string_view kAsnDatabase = "asn_database";
constexpr std::string_view kRootSetting = "root";
constexpr std::size_t kQuotedMax = 64;  // of a wrong value, in a message

constexpr Setting kAgentSettings[] = {
    {"", "preset", &AgentSettings::preset,
     "Where the nodes run; this sets the default of every timing below. lan: one site; wan: several sites or slow "
     "links; local: one machine, for trials. All nodes of a cluster should use the same preset."},
    {"", "dir", &AgentSettings::dir,
     "The node's directory, made by `quorumor node init` and `install`: identity, keys, admin socket. No default. A "
     "relative path starts at the agent's working directory."},
    {"", "config_dir", &AgentSettings::config_dir,
     "A directory, such as /etc/quorumor/agent.d, whose *.toml files add [[allow]], [[handler]] and [[health_check]] "
     "tables. They come in the order of the files' names, and before those of this file. SIGHUP reads them again. "
     "Only root and the agent's user may have write access. \"\" for none."},
    {"", "bind", &AgentSettings::bind,
     "HOST[:PORT] or INTERFACE[:PORT] to listen on, for UDP and TCP; one address or an array. The port is 7947 unless "
     "given. By default the node listens on all addresses."},
    {"", "advertise", &AgentSettings::advertise,
     "HOST[:PORT] at which other nodes reach this node. By default the addresses of bind; for a wildcard, the address "
     "that the routing table picks for the seeds, or for the default route. Set it behind a forwarded "
     "port."},
    {"", "join", &AgentSettings::join,
     "HOST[:PORT] of members to join by; one address or an array. Name several: the node never stops trying them, so "
     "that the halves of a partition find each other. Default: none, which suits only the first node."},
    {"", "invitation", &AgentSettings::invitation,
     "A file from `quorumor authority invite`. If dir has no credential yet, the agent makes an identity and is "
     "admitted "
     "with it. Later starts work without the file. \"\" for none."},
    {"", "name", &AgentSettings::name,
     "The name under which an invitation admits this node. \"\" for the host name, in lower case."},
    {"", kRootSetting, &AgentSettings::root,
     "The root whose orders may replace this cluster's authority (docs/guide/keys.md). It overrides a root that the "
     "node has learnt. Under a shared secret, only this setting gives a node a root. \"\" for the root that the "
     "authority names."},
    {"", kNetworks, &AgentSettings::networks,
     "Ranges of addresses whose machines share a fate, such as one range for each of your sites. When this node "
     "contacts several members at once, it spreads them over these ranges, as it does over zones and networks. In a "
     "cluster that admits by a passphrase, each range has the same chance to be contacted as a whole /8 elsewhere: "
     "name your sites there if they share 10.0.0.0/8."},
    {"", kAsnDatabase, &AgentSettings::asn_database,
     "A file in MaxMind's format that says which autonomous system announces an address, such as GeoLite2-ASN.mmdb. "
     "Members of one system then form a group, like those of one range in networks. Useful where members have public "
     "addresses of several providers. Replace the file by renaming a new one over it, as geoipupdate does; the agent "
     "reads it when it starts. \"\" for none."},
    {"", kHttp, &AgentSettings::http,
     "HOST[:PORT] at which to serve /metrics, /healthz and /readyz, or :PORT for all addresses. The port is 9947 "
     "unless "
     "given. It is read-only, and has no TLS and no authentication. \"\" for none."},
    {"", kSerfRpc, &AgentSettings::serf_rpc,
     "HOST[:PORT] at which to serve Serf's RPC, for the serf command and Serf's client libraries. The port is 7373 "
     "unless given. Clients control this node, and the port has no TLS. Any address but loopback needs "
     "serf_rpc_auth_file. \"\" for none."},
    {"", "serf_rpc_auth_file", &AgentSettings::serf_rpc_auth_file,
     "The file (mode 0600) with the key that clients of serf_rpc must send. Without it, the port serves only the "
     "agent's user and root. \"\" for none."},
    {"", "read_only_dir", &AgentSettings::read_only_dir,
     "A directory for a second, read-only admin socket, such as /run/quorumor. Users in the directory's group can give "
     "it as --dir to `quorumor render`, `members` and other commands that only read. It serves no keys, logs, events "
     "or messages. \"\" for none."},
    {"", "log", &AgentSettings::log,
     "The format of log lines on stderr: text for people, json for log collectors, journal for systemd, "
     "which adds the time and can filter by level: journalctl -p warning."},
    {"", "log_level", &AgentSettings::log_level,
     "The lowest level that is written. debug adds repeated entries, such as each refusal by the same seed."},
};

// In them an empty text is a value: no passphrase.
constexpr Setting kKeySettings[] = {
    {kKeys, "passphrase_file", &AgentSettings::passphrase_file,
     "The file (mode 0600) with the passphrase that seals identity and ring in dir; \"\" if they are not sealed. "
     "`quorumor node seal` and `unseal` seal and unseal them. Keep the file on another disk than dir, or sealing "
     "protects little."},
    {kKeys, "passphrase_credential", &AgentSettings::passphrase_credential,
     "The same passphrase from systemd: the credential's name in LoadCredential= or LoadCredentialEncrypted=; \"\" for "
     "none. Set only one of the two."},
};

// In them an empty list is a value: no name.
constexpr Setting kEventSettings[] = {
    {kEvents, "quorum", &AgentSettings::quorum_events,
     "Names of events that reach this node's application only if a quorum of members has signed them (`quorumor event "
     "--quorum`). Name here what one stolen node must not cause, such as \"deploy\". \"ops.*\" stands for all names "
     "that "
     "begin with \"ops.\"."},
    {kEvents, "refused", &AgentSettings::refused_events,
     "Names of events that never reach this node's application, whoever signed them."},
};

constexpr Setting kMinimumSettings[] = {
    {kMinimum, "defense", Setting::Cluster::defense,
     "Whether this node needs several witnesses for a death or a quorum event, even if a keymaster switches the "
     "defense off. With false, the keys that you leave out demand nothing."},
    {kMinimum, "beta", Setting::Cluster::beta, "This node withstands at least this fraction of lying members."},
    {kMinimum, "epsilon", Setting::Cluster::epsilon,
     "This node accepts at most this probability of a bad draw of observers in an epoch."},
    {kMinimum, "path_attacker", Setting::Cluster::path_attacker,
     "Whether this node always sizes its quorums for an on-path attacker. Needs a beta of at most 0.2."},
};
static_assert(std::size(kMinimumSettings) == kMinimumKeys.size());

constexpr Setting kClusterSettings[] = {
    {kBootstrap, "beta", Setting::Cluster::beta,
     "The fraction of members that may lie without causing a false death. Higher tolerates more liars, but needs more "
     "witnesses for each failure, so real failures are noticed later."},
    {kBootstrap, "epsilon", Setting::Cluster::epsilon,
     "The accepted probability that in an epoch chance gives liars the majority among some member's observers. Smaller "
     "needs more witnesses."},
    {kBootstrap, "suite", Setting::Cluster::suite,
     "How frames are encrypted. aes-256-gcm is faster where every node has AES hardware, and slow elsewhere."},
    {kBootstrap, "defense", Setting::Cluster::defense,
     "Whether several witnesses are needed to suspect a member. false is plain SWIM: for networks where every node is "
     "trusted."},
    {kBootstrap, "path_attacker", Setting::Cluster::path_attacker,
     "Whether the witnesses also withstand liars whom an attacker on the network's paths helps by cutting honest "
     "witnesses off. Needs about twice as many witnesses, and beta of at most 0.2."},
    {kBootstrap, "epoch_interval_min", Setting::Cluster::epoch_interval_min,
     "The shortest time between two rotations of the cluster's key. Longer keeps a stolen keymaster from rotating all "
     "the time; shorter lets one eviction follow another sooner. A rotation may double or halve the value, up to 24h. "
     "It never falls below 1m, or below its value at bootstrap if that is less than 1m."},
    {kBootstrap, "views", Setting::Cluster::views,
     "Whether the members agree on a sequence of views, for `quorumor view`, `leader` and `owners`. "
     "The authority can also switch views on later."},
    {kBootstrap, "voters", Setting::Cluster::voters,
     "Whether only members with the role `voter` vote on the views. Use it for any fleet whose machines come and go. "
     "Needs views, and that role for the first node."},
};
// The floor of the interval follows from epoch_interval_min (NodeCore::bootstrap), and the features have two entries.
static_assert(std::size(kClusterSettings) == boost::pfr::tuple_size_v<ClusterParameters>,
              "a member of ClusterParameters has no entry in kClusterSettings");
static_assert(std::size(kConfigKeys) + 1 == boost::pfr::tuple_size_v<Config>,
              "a member of Config has no entry in kConfigKeys");

std::vector<Setting> make_all() {
  std::vector<Setting> all(std::begin(kAgentSettings), std::end(kAgentSettings));
  for (const ConfigKey& key : declared_settings()) all.emplace_back("", key.name, &key, key.doc);
  for (const auto table :
       std::array<std::span<const Setting>, 4>{kKeySettings, kEventSettings, kClusterSettings, kMinimumSettings}) {
    all.insert(all.end(), table.begin(), table.end());
  }
  return all;
}

// An empty text is a value: none.
bool may_be_empty(std::string_view table, std::string_view key) {
  return table == kKeys || key == kAsnDatabase || key == kHttp || key.starts_with(kSerfRpc) || key == "invitation" ||
         key == "name" || key == "read_only_dir" || key == "config_dir" || key == kRootSetting;
}

// The words that a setting of text is limited to; none: any text.
std::vector<std::string> words_of(std::string_view key) {
  if (key == "preset") return {"lan", "wan", "local"};
  if (key == "log") return {"text", "json", "journal"};
  if (key == "log_level") return {"debug", "info", "warning", "error"};
  if (key == "suite") return {"chacha20-poly1305", "aes-256-gcm"};
  return {};
}

std::string listed(const std::vector<std::string>& words) {
  std::string out;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i > 0) out += i + 1 == words.size() ? " or " : ", ";
    out += toml_quote(words[i]);
  }
  return out;
}

std::string quoted(const std::string& text) {
  return "'" + (text.size() > kQuotedMax ? text.substr(0, kQuotedMax) + "..." : text) + "'";
}

Problem not_a_word(const std::string& text, const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    if (word == text) return std::nullopt;
  }
  const auto near = suggest(text, words);
  return quoted(text) + " is not " + listed(words) + (near ? "; did you mean " + toml_quote(*near) + "?" : "");
}

// Nothing if it is no whole number at all; what does not fit is the most or least there is, and so out of any range.
std::optional<std::int64_t> whole_number(std::string_view text) {
  if (!text.empty() && text.front() == '+') text.remove_prefix(1);
  std::int64_t out = 0;
  const auto [last, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc{} || last != text.data() + text.size()) return std::nullopt;
  return out;
}

Problem read_duration(const TomlValue& value, Duration& out) {
  if (value.kind == Kind::number) {
    const bool whole = value.text.find_first_not_of("0123456789") == std::string::npos;
    return quoted(value.text) + " has no unit" +
           (whole ? "; write \"" + value.text + "ms\" or \"" + value.text + "s\"" : "; write \"500ms\" or \"1s\"");
  }
  const auto parsed = parse_duration(value.text);
  if (!parsed) return quoted(value.text) + " " + duration_problem(value.text);
  out = *parsed;
  return std::nullopt;
}

const char* name_of(const TomlValue& value) {
  switch (value.kind) {
    case Kind::text: return "a string";
    case Kind::number: return "a number";
    case Kind::flag: return "true or false";
    case Kind::texts: return "an array";
    case Kind::table: return "a table";
    case Kind::other: break;
  }
  return value.text.c_str();
}

bool is_switch(Setting::Cluster member) {
  using enum Setting::Cluster;
  return member == defense || member == path_attacker || member == views || member == voters;
}

std::string cluster_text(Setting::Cluster member, const ClusterParameters& p) {
  switch (member) {
    case Setting::Cluster::beta: return beta_text(p.beta_ppm);
    case Setting::Cluster::epsilon: return "1e-" + std::to_string(p.epsilon_exponent);
    case Setting::Cluster::suite: return toml_quote(suite_text(p.suite));
    case Setting::Cluster::defense: return p.defense ? "true" : "false";
    case Setting::Cluster::path_attacker: return p.path_attacker ? "true" : "false";
    case Setting::Cluster::views: return has_all(p.features, kViews) ? "true" : "false";
    case Setting::Cluster::voters: return has_all(p.features, kVoters) ? "true" : "false";
    case Setting::Cluster::epoch_interval_min: break;
  }
  return toml_quote(to_text(std::chrono::seconds(p.min_interval_s)));
}

}  // namespace

Problem Setting::mistyped(const TomlValue& value) const { return "takes " + takes() + ", not " + name_of(value); }

Kind Setting::kind() const noexcept {
  if (const auto* core = std::get_if<const ConfigKey*>(&member_)) {
    if ((*core)->is_flag()) return Kind::flag;
    return (*core)->is_duration() ? Kind::text : Kind::number;
  }
  const auto* cluster = std::get_if<Cluster>(&member_);
  if (cluster == nullptr)
    return std::holds_alternative<std::string AgentSettings::*>(member_) ? Kind::text : Kind::texts;
  if (is_switch(*cluster)) return Kind::flag;
  return *cluster == Cluster::suite || *cluster == Cluster::epoch_interval_min ? Kind::text : Kind::number;
}

std::string Setting::takes() const {
  if (const auto* core = std::get_if<const ConfigKey*>(&member_)) {
    if ((*core)->is_flag()) return "true or false";
    return ((*core)->is_duration() ? "a duration from " : "a whole number from ") + (*core)->range();
  }
  if (table_ == kEvents) return "a name or an array of names";
  if (key_ == kRootSetting) return kRootTextRule;
  if (key_ == kNetworks) return "an address range or an array of them, such as 10.1.0.0/16";
  if (std::holds_alternative<std::vector<std::string> AgentSettings::*>(member_)) {
    return "an address or an array of addresses";
  }
  const auto words = words_of(key_);
  if (!words.empty()) return listed(words);
  const auto* cluster = std::get_if<Cluster>(&member_);
  if (cluster == nullptr && (key_ == "name" || key_ == "passphrase_credential")) return "a name";
  if (cluster == nullptr) return key_ == "advertise" || key_ == kHttp || key_ == kSerfRpc ? "an address" : "a path";
  if (*cluster == Cluster::beta) return "a fraction from 0 to 0.333333, with at most 6 decimals";
  if (*cluster == Cluster::epsilon) return "a power of ten from 1e-2 to 1e-18";
  if (is_switch(*cluster)) return "true or false";
  return "a duration from " + to_text(kEpochIntervalLeast) + " to " + to_text(kEpochIntervalMost);
}

Problem Setting::set_core(const ConfigKey& key, Config& out, const TomlValue& value) const {
  if (value.kind != kind() && !(kind() == Kind::text && value.kind == Kind::number)) return mistyped(value);
  std::int64_t number = 0;
  if (key.is_flag()) {
    number = value.flag ? 1 : 0;
  } else if (key.is_duration()) {
    Duration duration{};
    if (auto problem = read_duration(value, duration)) return *problem + "; allowed: " + key.range();
    number = duration.count();
  } else {
    const auto whole = whole_number(value.text);
    if (!whole) return quoted(value.text) + " is not a whole number from " + key.range();
    number = *whole;
  }
  if (!key.allows(number)) return key.text(number) + " is outside " + key.range();
  key.write(out, number);
  return std::nullopt;
}

Problem Setting::set_address(AgentSettings& out, const TomlValue& value, const std::string& what) const {
  std::vector<std::string> given = value.list();
  if (given.empty() && key_ == "bind") {
    return what + ": is empty; name an address, or leave the key out";
  }
  std::vector<std::string> completed;
  for (const std::string& text : given) {
    auto address =
        complete_address(std::string(trim(text)), what, key_ == "join" ? PortZero::refused : PortZero::allowed);
    if (!address) return address.error().message;
    completed.push_back(std::move(address).value());
  }
  if (const auto* list = std::get_if<std::vector<std::string> AgentSettings::*>(&member_)) {
    out.*(*list) = std::move(completed);
  } else {
    out.advertise = completed.front();
  }
  return std::nullopt;
}

Problem Setting::set_networks(AgentSettings& out, const TomlValue& value) const {
  std::vector<std::string> given = value.list();
  if (given.size() > Groups::kRangesMost) {
    return "too many ranges; at most " + std::to_string(Groups::kRangesMost) + " are used";
  }
  for (const std::string& text : given) {
    if (AddressRange::parse(text)) continue;
    return quoted(text) + " is not an address range; write its first address and its length, such as \"10.1.0.0/16\"";
  }
  out.networks = std::move(given);
  return std::nullopt;
}

Problem Setting::set_patterns(AgentSettings& out, const TomlValue& value) const {
  std::vector<std::string> given = value.list();
  if (const auto checked = check_event_rules({given, {}}); !checked) return checked.error().message;
  out.*std::get<std::vector<std::string> AgentSettings::*>(member_) = std::move(given);
  return std::nullopt;
}

Problem Setting::set_root(AgentSettings& out, const TomlValue& value) const {
  const auto fingerprint = parse_root_fingerprint(value.text);
  if (!fingerprint && !trim(value.text).empty())
    return quoted(value.text) + " is not " + takes() + "; " + kRootTextSource;
  out.root = fingerprint ? to_hex(*fingerprint) : "";
  return std::nullopt;
}

Problem Setting::set_word(AgentSettings& out, const TomlValue& value) const {
  std::string text = value.text;
  if (const auto words = words_of(key_); !words.empty()) {
    text = word_from(text);
    if (key_ == "log_level" && text == "warn") text = "warning";  // as Serf spells them
    if (key_ == "log_level" && text == "err") text = "error";
    if (not_a_word(text, words)) return not_a_word(value.text, words);
  } else if (value.text.empty() && !may_be_empty(table_, key_)) {
    return "is empty";
  } else if (const std::string problem = unexpanded_path_problem(text); !problem.empty() && takes() == "a path") {
    return quoted(value.text) + " " + problem;
  }
  out.*std::get<std::string AgentSettings::*>(member_) = std::move(text);
  return std::nullopt;
}

Problem Setting::set_cluster(ClusterParameters& out, const TomlValue& value, const std::string& what) const {
  const Cluster member = std::get<Cluster>(member_);
  const bool is_unitless = member == Cluster::epoch_interval_min && value.kind == Kind::number;
  if (value.kind != kind() && !is_unitless) return what + ": " + *mistyped(value);
  if (member == Cluster::defense) out.defense = value.flag;
  if (member == Cluster::path_attacker) out.path_attacker = value.flag;
  if (member == Cluster::views) out.features = (out.features & ~kViews) | (value.flag ? kViews : 0);
  if (member == Cluster::voters) out.features = (out.features & ~kVoters) | (value.flag ? kVoters : 0);
  if (member == Cluster::beta) {
    const auto ppm = parse_beta(value.text, what);
    if (!ppm) return ppm.error().message;
    out.beta_ppm = ppm.value();
  }
  if (member == Cluster::epsilon) {
    const auto exponent = parse_epsilon(value.text, what);
    if (!exponent) return exponent.error().message;
    out.epsilon_exponent = exponent.value();
  }
  if (member == Cluster::suite) {
    const auto suite = parse_suite(word_from(value.text), what);
    if (!suite) return suite.error().message;
    out.suite = suite.value();
  }
  if (member == Cluster::epoch_interval_min) {
    Duration without_unit{};
    if (is_unitless) return what + ": " + *read_duration(value, without_unit) + "; allowed: 1s to 24h";
    const auto seconds = parse_epoch_interval(value.text, what);
    if (!seconds) return seconds.error().message;
    out.min_interval_s = seconds.value();
  }
  return std::nullopt;
}

Problem Setting::set_minimum(Minimum& out, const TomlValue& value, const std::string& what) const {
  if (value.kind != kind()) return what + ": " + *mistyped(value);
  const std::string flag = value.flag ? "true" : "false";
  const auto done = set_minimum_key(out, key_, value.kind == Kind::flag ? flag : value.text, what);
  return done ? Problem() : done.error().message;
}

Problem Setting::set(AgentSettings& out, const TomlValue& value, const std::string& what) const {
  const auto placed = [&what](Problem problem) { return problem ? Problem(what + ": " + *problem) : problem; };
  if (const auto* core = std::get_if<const ConfigKey*>(&member_)) return placed(set_core(**core, out.config, value));
  if (table_ == kMinimum) return set_minimum(out.minimum, value, what);
  if (std::holds_alternative<Cluster>(member_)) return set_cluster(out.parameters, value, what);
  const bool is_list = std::holds_alternative<std::vector<std::string> AgentSettings::*>(member_);
  if (value.kind != Kind::text && (value.kind != Kind::texts || !is_list)) return placed(mistyped(value));
  if (table_ == kEvents) return placed(set_patterns(out, value));
  if (key_ == kNetworks) return placed(set_networks(out, value));
  if (key_ == kRootSetting) return placed(set_root(out, value));
  if (is_list || key_ == "advertise") return set_address(out, value, what);
  if ((key_ == kHttp || key_ == kSerfRpc) && !value.text.empty()) {
    auto address =
        key_ == kHttp ? complete_http_address(value.text, what) : serf::complete_rpc_address(value.text, what);
    if (!address) return address.error().message;
    out.*std::get<std::string AgentSettings::*>(member_) = std::move(address).value();
    return std::nullopt;
  }
  return placed(set_word(out, value));
}

std::optional<std::string> Setting::text(const AgentSettings& settings) const {
  if (const auto* core = std::get_if<const ConfigKey*>(&member_)) {
    const std::string out = (*core)->text((*core)->read(settings.config));
    return (*core)->is_duration() ? toml_quote(out) : out;
  }
  if (const auto* cluster = std::get_if<Cluster>(&member_)) {
    return cluster_text(*cluster,
                        table_ == kMinimum ? with_protection({}, settings.minimum.value()) : settings.parameters);
  }
  if (const auto* text = std::get_if<std::string AgentSettings::*>(&member_)) {
    const std::string& value = settings.*(*text);
    return value.empty() && !may_be_empty(table_, key_) ? std::nullopt : std::optional(toml_quote(value));
  }
  const auto& list = settings.*std::get<std::vector<std::string> AgentSettings::*>(member_);
  if (list.empty() && table_ != kEvents && key_ != kNetworks) return std::nullopt;
  return toml_array(list);
}

std::span<const Setting> all_settings() {
  static const std::vector<Setting> all = make_all();
  return all;
}

const Setting* find_setting(std::string_view table, std::string_view key) {
  for (const Setting& setting : all_settings()) {
    if (setting.table() == table && setting.key() == key) return &setting;
  }
  return nullptr;
}

Config config_of_preset(std::string_view preset) {
  if (preset == "wan") return Config::wan();
  return preset == "local" ? Config::local() : Config::lan();
}

}  // namespace quorumor
