#include "agent/config_text.h"

#include "agent/federation_settings.h"
#include "agent/handler_settings.h"
#include "agent/health_check_settings.h"
#include "agent/pool_settings.h"

#include "agent/allow_settings.h"
#include "base/text.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::size_t kColumns = 100;
constexpr std::size_t kOriginColumn = 34;

constexpr const char* kOpening =
    "An example configuration file for `quorumor agent --config FILE`. Every key is here with its default, so your own "
    "file needs only the keys that differ. `quorumor config check FILE` reports the mistakes in a file, and `quorumor "
    "config show --config FILE` prints the settings in effect. Flags win over variables such as QUORUMOR_JOIN, "
    "those over the file, and the file over the preset. Changes take effect when the agent restarts; log_level, tags, "
    "handlers and additional addresses of join "
    "also on SIGHUP.";
constexpr const char* kCore =
    "Failure detection and gossip. Nodes of one cluster should agree on these settings; a preset sets them all. A "
    "duration is in quotes and has units (ms, s, m, h, d): \"500ms\", \"1m30s\", \"1.5h\".";
constexpr const char* kBootstrapOpening =
    "What the whole cluster agrees on. Only `quorumor agent --bootstrap` uses this table, when it starts a new "
    "cluster; other nodes learn the values when they join.";

constexpr const char* kMinimumOpening =
    "The least protection that this node applies, whatever a keymaster announces. The defaults are those of a new "
    "cluster. A value that is stated here also ends the warning that a keymaster has lowered the protection to it.";

constexpr const char* kEventsOpening =
    "Which members' events this node's application believes. Any member may sign an event of any name.";
constexpr const char* kKeysOpening =
    "How the node's secrets are stored on disk: plain (mode 0600 in a 0700 directory), or sealed with a passphrase. "
    "This file never contains a secret.";

constexpr const char* kTagsDoc =
    "What this node says about itself to applications: keys and values of your choice, 512 bytes in all. `quorumor "
    "members --tag role=web` finds members by them, and `quorumor tags` changes them while the agent runs. Such "
    "changes win over this file. SIGHUP applies changes here.";
constexpr const char* kTagsExample =
    "#\n"
    "# [tags]\n"
    "# role = \"web\"\n";

constexpr const char* kHandlerExample =
    "#\n"
    "# [[handler]]\n"
    "# on = [\"member-failed\", \"user:deploy\"]\n"
    "# command = [\"/usr/local/bin/notify\", \"--urgent\"]\n"
    "# timeout = \"30s\"\n";

constexpr const char* kAllowDoc =
    "Who may make this node act, an [[allow]] for each rule, 64 at most (docs/guide/access.md). A handler that no rule "
    "covers runs only for this node, and for members with the role ops or keymaster. `on` takes user, query, message, "
    "state and check, each alone or with :NAME or "
    ":PREFIX*, and * for all. The first rule whose `on` matches decides. `from` takes role:ROLE, zone:ZONE and "
    "name:PATTERN. With `signers`, that many members must send the same event. SIGHUP applies changes.";
constexpr const char* kAllowExample =
    "#\n"
    "# [[allow]]\n"
    "# on = \"user:deploy\"\n"
    "# from = [\"role:ops\"]\n"
    "# signers = 2\n"
    "#\n"
    "# [[allow]]\n"
    "# on = \"check:web\"\n"
    "# from = [\"name:web-*\"]\n"
    "#\n"
    "# [[allow]]\n"
    "# on = \"*\"\n"
    "# from = [\"role:ops\"]\n";

constexpr const char* kHealthChecksDoc =
    "Checks of the services on this machine, a [[health_check]] for each, 16 at most (docs/guide/health.md). `quorumor "
    "members --healthy NAME` selects by their results on any member. A check has a `name`, and one of `http` (a URL), "
    "`tcp` (HOST:PORT), `command` and `shell`. It passes after `rise` good runs in a row, and fails after `fall` bad "
    "ones. `interval` and `timeout` take 100ms to 1h. SIGHUP applies changes.";
constexpr const char* kHealthCheckExample =
    "#\n"
    "# [[health_check]]\n"
    "# name = \"web\"\n"
    "# http = \"http://127.0.0.1:8080/health\"\n"
    "# interval = \"2s\"\n"
    "# timeout = \"2s\"\n"
    "# rise = 2\n"
    "# fall = 3\n";

constexpr const char* kPoolsDoc =
    "Membership in several clusters at once, a [[pool]] for each, 8 at most (docs/guide/sites.md). A pool has a name, "
    "and takes any setting of a node, also in [pool.tags], [pool.events], [pool.keys], [pool.minimum] and "
    "[pool.bootstrap]. Settings "
    "above the tables apply to every pool; dir, bind, advertise, join, invitation, root, serf_rpc, read_only_dir and "
    "[[health_check]] apply only to the first.";
constexpr const char* kPoolsExample =
    "#\n"
    "# [[pool]]\n"
    "# name = \"dc1\"\n"
    "#\n"
    "# [[pool]]\n"
    "# name = \"wan\"\n"
    "# dir = \"/var/lib/quorumor-wan\"\n"
    "# bind = \"0.0.0.0:7948\"\n"
    "# preset = \"wan\"\n"
    "# join = [\"198.51.100.1:7948\"]\n";
constexpr const char* kForwardDoc =
    "The events and queries that this agent forwards from one of its pools to another, by name. Each direction needs a "
    "[[forward]].";
constexpr const char* kForwardExample =
    "#\n"
    "# [[forward]]\n"
    "# from = \"dc1\"\n"
    "# to = \"wan\"\n"
    "# events = [\"deploy\", \"ops.*\"]\n"
    "# queries = [\"load\"]\n";
constexpr const char* kAcceptDoc =
    "The pools whose forwarded events and queries this agent believes, an [[accept]] for each. Every member needs the "
    "list, also one without [[pool]]. `quorumor authority show` prints a pool's label and key. A forwarded quorum "
    "event needs more signers than `liars`. With `root`, the fingerprint of that pool's root, the agent follows the "
    "pool "
    "to a new authority; `authority` stays the key that founded the pool.";
constexpr const char* kAcceptExample =
    "#\n"
    "# [[accept]]\n"
    "# name = \"dc2\"\n"
    "# label = \"prod/dc2\"\n"
    "# authority = \"3fa9c04d2e11b7a85d60e3c7f19b2a4e8d07c5b1639fe2a0d4c8b7e15a92f630\"\n"
    "# liars = 2\n";

// The text in lines that begin with "# " and end before kColumns.
std::string commented(std::string_view text) {
  std::string out;
  std::string line = "#";
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    if (line.size() + 1 + word.size() > kColumns) {
      out += line + "\n";
      line = "#";
    }
    line.append(" ").append(word);
    text.remove_prefix(std::min(text.size(), word.size() + 1));
  }
  return out + line + "\n";
}

AgentSettings example_settings() {
  AgentSettings out;
  out.dir = "/var/lib/quorumor";
  out.advertise = "192.0.2.7:7947";
  out.join = {"192.0.2.1:7947", "192.0.2.2:7947"};
  return out;
}

// "; preset wan: 5s, local: 200ms", for what the presets set.
std::string presets_of(const Setting& setting, const AgentSettings& lan) {
  std::string out;
  for (const char* preset : {"wan", "local"}) {
    AgentSettings other = lan;
    other.config = config_of_preset(preset);
    const std::string value = setting.text(other).value_or("");
    if (value != setting.text(lan)) out += (out.empty() ? "; preset " : ", ") + std::string(preset) + ": " + value;
  }
  return out;
}

std::string capitalised(std::string text) {
  if (text[0] == '"') return "One of " + text;
  if (text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

enum class Part { all, process, pool };

std::string settings_with_origins(const AgentSettings& settings, const EffectiveSettings::Origins& origins, Part part) {
  const std::string opening = part == Part::pool ? "\n[pool." : "\n[";
  std::string out;
  std::string_view table;
  for (const Setting& setting : all_settings()) {
    const std::string key(setting.key());
    if (part != Part::all && is_process_setting(setting.table(), key) != (part == Part::process)) continue;
    if (setting.table() != table) {
      table = setting.table();
      out += opening + std::string(table) + "]\n";
    }
    const auto value = setting.text(settings);
    if (!value) {
      out += "# " + key + " is not set\n";
      continue;
    }
    std::string line = key + " = " + *value;
    line.resize(std::max(kOriginColumn, line.size() + 1), ' ');
    const auto origin = origins.find(table.empty() ? key : std::string(table) + "." + key);
    out += line + "# " + (origin == origins.end() ? "default" : one_line(origin->second)) + "\n";
  }
  if (part == Part::process || settings.tags.empty()) return out;
  out += opening + "tags]\n";
  for (const auto& [key, value] : settings.tags) out += toml_quote(key) + " = " + toml_quote(value) + "\n";
  return out;
}

}  // namespace

std::string effective_text(const EffectiveSettings& effective) {
  const AgentSettings& all = effective.settings;
  std::string out = settings_with_origins(all, effective.origins, all.pools.empty() ? Part::all : Part::process);
  for (std::size_t i = 0; i < all.pools.size(); ++i) {
    out += "\n[[pool]]\nname = " + toml_quote(all.pools[i].pool) + "\n" +
           settings_with_origins(all.pools[i], effective.pool_origins[i], Part::pool);
  }
  return out + allow_rules_text(all.allow) + handlers_text(all.handlers) + health_checks_text(all.health_checks) +
         federation_text(all);
}

std::string example_text() {
  const AgentSettings settings = example_settings();
  std::string out = commented(kOpening);
  std::string_view table;
  bool in_core = false;
  for (const Setting& setting : all_settings()) {
    if (setting.is_core() && !in_core) {
      in_core = true;
      out += "\n\n" + commented(kCore);
    }
    if (setting.table() != table) {
      table = setting.table();
      const char* const opening = table == "keys"          ? kKeysOpening
                                  : table == "events"      ? kEventsOpening
                                  : table == kMinimumTable ? kMinimumOpening
                                                           : kBootstrapOpening;
      out += "\n\n" + commented(opening) + "[" + std::string(table) + "]\n";
    }
    out += "\n" + commented(setting.doc());
    out += commented(capitalised(setting.takes()) + presets_of(setting, settings) + ".");
    if (table == kMinimumTable) out += "# ";
    out += std::string(setting.key()) + " = " + setting.text(settings).value_or("") + "\n";
  }
  out += "\n\n" + commented(kTagsDoc) + kTagsExample;
  out += "\n\n" + commented(kAllowDoc) + kAllowExample;
  out += "\n\n" + commented(handlers_doc()) + kHandlerExample;
  out += "\n\n" + commented(kHealthChecksDoc) + kHealthCheckExample;
  out += "\n\n" + commented(kPoolsDoc) + kPoolsExample;
  out += "\n\n" + commented(kForwardDoc) + kForwardExample;
  return out + "\n\n" + commented(kAcceptDoc) + kAcceptExample;
}

}  // namespace quorumor
