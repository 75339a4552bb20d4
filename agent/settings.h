// All settings of an agent in one table: name, type, range, default and reason to change it. The table is used to read
// files and flags, and to print the example and `quorumor config show`. The core's settings come from the core's table
// (membership/parts/settings/config_keys.h); a new entry there needs no change here.
#pragma once

#include "agent/handlers/handler.h"
#include "agent/health/health_check.h"
#include "agent/toml/toml_document.h"
#include "crypto/keys/announcement.h"
#include "membership/parts/settings/config_keys.h"
#include "services/access/allow_rules.h"
#include "services/federation/forward_rule.h"
#include "services/keys/protection/minimum_setting.h"
#include "wire/features.h"
#include "wire/tags.h"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorumor {

// An [[accept]] table: another cluster whose forwarded events and queries this agent believes.
struct AcceptSetting {
  std::string name{}, label{};
  PublicKey authority{};
  std::size_t liars = 0;
  std::optional<Digest> root{};
  bool operator==(const AcceptSetting&) const = default;
};

struct AgentSettings {
  std::string preset = "lan";
  std::string dir, advertise;                                        // empty: not set
  std::vector<std::string> bind{"0.0.0.0:7947", "[::]:7947"}, join;  // HOST:PORT, completed
  std::vector<std::string> networks;                                 // ADDRESS/LENGTH
  std::string asn_database;                                          // a file; empty: none
  std::string http;                                                  // [HOST]:PORT, completed; empty: no port
  std::string serf_rpc, serf_rpc_auth_file;                          // HOST:PORT, completed, and a file; empty: none
  std::string read_only_dir;                                         // empty: no read-only socket
  std::string config_dir;                                            // empty: none (config_directory.h)
  std::string invitation, name;                                      // empty: none; the host name
  std::string root;  // a fingerprint in lower-case hex; empty: the root that the node learns
  std::string log = "text", log_level = "info";
  std::string passphrase_file, passphrase_credential;      // empty: none; at most one of the two
  std::vector<std::string> quorum_events, refused_events;  // patterns of names (services/events/event_rules.h)
  Config config;
  ClusterParameters parameters;  // used with --bootstrap only
  Minimum minimum;
  // Not in the table below, for their tables have no fixed keys, or come more than once.
  Tags tags;
  std::vector<Handler> handlers;      // handler_settings.h
  std::vector<ForwardRule> forwards;  // federation_settings.h, as the next
  std::vector<AcceptSetting> accepted;
  AllowRules allow;                        // allow_settings.h
  std::vector<HealthCheck> health_checks;  // health_check_settings.h; only the first pool has them
  std::vector<std::string> ignored_files;  // in config_dir
  // The complete settings of each [[pool]], with its own handlers only. With pools, the fields above are those of the
  // first pool, but have all handlers.
  std::vector<AgentSettings> pools;
  std::string pool;  // in an element of `pools`: its name
};

class Setting {
 public:
  // The members of ClusterParameters. In the table [minimum], those of Protection.
  enum class Cluster { beta, epsilon, suite, defense, path_attacker, epoch_interval_min, views, voters };
  using Member =
      std::variant<const ConfigKey*, std::string AgentSettings::*, std::vector<std::string> AgentSettings::*, Cluster>;

  constexpr Setting(std::string_view table, std::string_view key, Member member, std::string_view doc)
      : table_(table), key_(key), member_(member), doc_(doc) {}

  std::string_view table() const noexcept { return table_; }  // "", "keys", "events", "minimum" or "bootstrap"
  std::string_view key() const noexcept { return key_; }
  std::string_view doc() const noexcept { return doc_; }
  bool is_core() const noexcept { return std::holds_alternative<const ConfigKey*>(member_); }
  // The kind of value that `set` expects; text for a duration.
  TomlValue::Kind kind() const noexcept;
  // "a duration from 20ms to 1m".
  std::string takes() const;
  // Sets the value in `out`, or returns what is wrong and what is allowed; `what` names the source ("agent.toml:3:8:
  // bind", "--bind"). On error `out` is unchanged.
  std::optional<std::string> set(AgentSettings& out, const TomlValue& value, const std::string& what) const;
  // The value as TOML; empty if it is not set.
  std::optional<std::string> text(const AgentSettings& settings) const;

 private:
  std::optional<std::string> set_core(const ConfigKey& key, Config& out, const TomlValue& value) const;
  std::optional<std::string> set_address(AgentSettings& out, const TomlValue& value, const std::string& what) const;
  std::optional<std::string> set_networks(AgentSettings& out, const TomlValue& value) const;
  std::optional<std::string> set_patterns(AgentSettings& out, const TomlValue& value) const;
  std::optional<std::string> set_root(AgentSettings& out, const TomlValue& value) const;
  std::optional<std::string> set_word(AgentSettings& out, const TomlValue& value) const;
  std::optional<std::string> set_cluster(ClusterParameters& out, const TomlValue& value, const std::string& what) const;
  std::optional<std::string> set_minimum(Minimum& out, const TomlValue& value, const std::string& what) const;
  std::optional<std::string> mistyped(const TomlValue& value) const;

  std::string_view table_, key_;
  Member member_;
  std::string_view doc_;
};

// In the order of the example: the agent's own, the core's, then the tables [keys], [events], [bootstrap] and
// [minimum].
std::span<const Setting> all_settings();
// nullptr if there is no setting with exactly this name.
const Setting* find_setting(std::string_view table, std::string_view key);
// `preset` is one of lan, wan, local.
Config config_of_preset(std::string_view preset);

}  // namespace quorumor
