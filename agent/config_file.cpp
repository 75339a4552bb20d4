#include "agent/config_file.h"

#include "agent/allow_settings.h"
#include "agent/federation_settings.h"
#include "agent/handler_settings.h"
#include "agent/health_check_settings.h"
#include "agent/pool_settings.h"
#include "agent/serf/access.h"
#include "agent/variables.h"
#include "base/suggest.h"
#include "node/core/services.h"
#include "node/io/address_problem.h"
#include "node/io/runtime/own_tags.h"
#include "pki/files/file.h"

#include <algorithm>

namespace quorumor {
namespace {

using Kind = TomlValue::Kind;

constexpr std::string_view kBootstrapName = "bootstrap";
constexpr std::string_view kTagsName = "tags";
constexpr std::string_view kTables[] = {"keys", "events", kBootstrapName, kMinimumTable};
constexpr std::string_view kArrays[] = {kPoolTable, kForwardTable, kAcceptTable, kHealthCheckTable, kAllowTable};
constexpr const char* kAllTables =
    "; the tables are [tags], [events], [keys], [bootstrap], [minimum], [[allow]], [[health_check]] and [[handler]], "
    "and for sites [[pool]], [[forward]] and [[accept]]";
constexpr const char* kMinimumPlace =
    "write a line such as minimum.beta = 0.2 above the first table, or the table [minimum]";
constexpr std::size_t kKeyMax = 64;  // of an unknown key, in a message

// A mistake above the tables is found once for each pool.
Problems bounded(const Problems& found) {
  Problems all;
  for (const std::string& line : found) {
    if (std::find(all.begin(), all.end(), line) == all.end()) all.push_back(line);
  }
  if (all.size() <= kProblemsMax) return all;
  const std::size_t more = all.size() - kProblemsMax;
  all.resize(kProblemsMax);
  all.push_back("and " + std::to_string(more) + (more == 1 ? " more problem" : " more problems"));
  return all;
}

std::string full_name(std::string_view table, std::string_view key) {
  return (table.empty() ? "" : std::string(table) + ".") + std::string(key);
}

std::string flag_name(std::string_view key) {
  std::string out = "--" + std::string(key);
  std::replace(out.begin(), out.end(), '_', '-');
  return out;
}

std::string shortened(std::string text) {
  if (text.size() <= kKeyMax) return text;
  text.resize(kKeyMax);
  return text + "...";
}

// What the message calls the setting, with its place.
std::string what_of(const GivenSetting& given) {
  const TomlEntry& e = given.entry;
  if (!given.variable.empty()) return given.variable;
  if (given.file.empty()) return flag_name(e.key);
  return given.at_value() + full_name(e.table, e.key);
}

std::string origin_of(const GivenSetting& given) { return given.file.empty() ? what_of(given) : given.file_and_line(); }

bool is_known_table(std::string_view table) {
  return std::find(std::begin(kTables), std::end(kTables), table) != std::end(kTables);
}

// Why there is no such key, and what was probably meant.
std::string unknown(const TomlEntry& e) {
  const std::string name = shortened(full_name(e.table, e.key));
  if (e.table.empty() && e.key == kBootstrapName) {
    return "[bootstrap] is a table, with beta, epsilon and so on; to start a cluster, give the flag --bootstrap";
  }
  if (e.key == kMinimumTable) return "unknown key '" + name + "'; " + kMinimumPlace;
  if (e.table == kHandlerTable || e.key == kHandlerTable) {
    return "a handler is an entry of an array of tables; write [[handler]], with two brackets";
  }
  for (const std::string_view array : kArrays) {
    if (e.table != array && !(e.table.empty() && e.key == array)) continue;
    return "[[" + std::string(array) + "]] is an array of tables; write it with two brackets, on a line of its own";
  }
  const bool is_table = e.value.kind == Kind::table || (!e.table.empty() && !is_known_table(e.table));
  if (is_table && e.table.empty()) return "unknown table [" + name + "]" + kAllTables;
  if (is_known_table(e.table) && find_setting("", e.key) != nullptr) {
    return "'" + e.key + "' does not belong to [" + e.table + "]; move it above that line";
  }
  std::string homes;
  for (const std::string_view table : kTables) {
    if (e.table == table || find_setting(table, e.key) == nullptr) continue;
    homes += (homes.empty() ? "[" : " or [") + std::string(table) + "]";
  }
  if (!homes.empty()) return "'" + e.key + "' belongs under " + homes;
  if (is_table) return "unknown key '" + name + "'" + kAllTables;
  std::vector<std::string> words;
  for (const Setting& setting : all_settings()) {
    if (setting.table() == e.table) words.emplace_back(setting.key());
  }
  const auto near = suggest(e.key, words);
  return "unknown key '" + name + "'" +
         (near ? "; did you mean '" + *near + "'?" : "; `quorumor config example` prints all keys");
}

// Empty unless the tag is named like a setting.
std::string tag_as_setting(const TomlEntry& e, bool is_of_pool) {
  const auto settings = all_settings();
  const auto found = std::ranges::find(settings, e.key, &Setting::key);
  if (found == settings.end()) return {};
  is_of_pool = is_of_pool && !is_process_setting(found->table(), e.key);
  const std::string table = (is_of_pool ? "[pool." : "[") + std::string(found->table()) + "]";
  return "if you mean the setting '" + e.key + "', move it " +
         (!found->table().empty() ? "under " + table
          : is_of_pool            ? "above [pool.tags]"
                                  : "above the first table");
}

// [tags] has whatever keys the operator likes.
void set_tag(const GivenSetting& given, Tags& out, Problems& problems) {
  const TomlEntry& e = given.entry;
  const std::string where = given.file.empty() ? what_of(given) + ": " : given.at_value();
  if (e.value.kind != Kind::text) {
    const bool is_minimum = e.key == kMinimumTable && e.value.kind == Kind::table;
    const std::string advice = is_minimum ? kMinimumPlace : tag_as_setting(e, false);
    const char* const quoting = e.value.kind == Kind::table
                                    ? "put the key in quotes if it has dots, as in \"app.version\" = \"1\""
                                    : "put the value in quotes";
    problems.push_back(where + "tags." + e.key + ": takes text; " + (advice.empty() ? quoting : advice));
  } else if (const auto checked = check_tag(e.key, e.value.text); !checked) {
    problems.push_back(where + checked.error().message);
  } else {
    out[e.key] = e.value.text;
    if (!encode_tags(out)) problems.push_back(where + "the tags up to here are longer than 512 bytes together");
  }
}

// Sets what was given, remembers where from, collects what is wrong and the names of what could not be set.
void apply(const std::vector<GivenSetting>& all, EffectiveSettings& out, Problems& problems,
           std::vector<std::string>& unset) {
  HandlerReader handlers(problems);
  for (const GivenSetting& given : all) {
    const TomlEntry& e = given.entry;
    if (e.element != 0 && (e.table == kHandlerTable || e.key == kHandlerTable)) {
      handlers.add(given);
      continue;
    }
    if (array_of(e) != kPoolTable && std::ranges::count(kArrays, array_of(e)) > 0) continue;
    const bool is_empty = e.table.empty() && e.value.kind == Kind::table;
    if (is_empty && (is_known_table(e.key) || e.key == kTagsName)) continue;
    if (e.table == kTagsName && e.element == 0) {
      set_tag(given, out.settings.tags, problems);
      continue;
    }
    const Setting* setting = find_setting(e.table, e.key);
    if (setting == nullptr) {
      problems.push_back(given.at_key() + unknown(e));
      continue;
    }
    if (auto problem = setting->set(out.settings, e.value, what_of(given))) {
      problems.push_back(std::move(*problem));
      unset.push_back(full_name(e.table, e.key));
    } else {
      out.origins[full_name(e.table, e.key)] = origin_of(given);
    }
  }
  std::vector<Handler> read = handlers.finish();
  if (!read.empty()) out.settings.handlers = std::move(read);
}

// Before all else: the file's values are laid over the preset's. A bad one is reported when all are applied.
void apply_preset(const std::vector<GivenSetting>& file, const std::vector<GivenSetting>& flags,
                  EffectiveSettings& out) {
  for (const auto* all : {&file, &flags}) {
    for (const GivenSetting& given : *all) {
      if (given.entry.table.empty() && given.entry.key == "preset") {
        static_cast<void>(find_setting("", "preset")->set(out.settings, given.entry.value, {}));
      }
    }
  }
  out.settings.config = config_of_preset(out.settings.preset);
  for (const ConfigKey& key : declared_settings()) out.origins[std::string(key.name)] = "preset " + out.settings.preset;
}

// Ranges have been checked value by value; what is left is values that do not fit each other. The line is that of the
// key itself, or else of the one beside it; where the other comes from is said. What could not be set still has the
// preset's value, which nobody asked for: nothing is said about it.
void check_together(const std::string& file, const EffectiveSettings& effective, const std::vector<std::string>& unset,
                    Problems& problems) {
  const auto is_unset = [&unset](const std::string& key) {
    return std::find(unset.begin(), unset.end(), key) != unset.end();
  };
  const auto is_given = [&file](const std::string& origin) {
    return origin.starts_with(kVariablePrefix) || (!file.empty() && origin.starts_with(file + ":"));
  };
  for (const ConfigError& error : ValidatedConfig::find_problems(effective.settings.config)) {
    if (is_unset(error.key) || is_unset(error.beside)) continue;
    const std::string& own = effective.origins.find(error.key)->second;
    const auto found = effective.origins.find(error.beside);
    const std::string beside = found == effective.origins.end() ? own : found->second;
    const bool is_own = is_given(own) || !is_given(beside);
    std::string line = (is_own ? own : beside) + ": " + error.key + ": " + error.message;
    if (own != beside) {
      line += is_own ? "; " + error.beside + " comes from " + beside : "; " + error.key + " comes from " + own;
    }
    problems.push_back(std::move(line));
  }
}

// The start of the agent asks the same function, for those that bring no file.
void check_addresses(const EffectiveSettings& effective, const std::vector<std::string>& unset, Problems& problems) {
  const auto is_address = [](const std::string& key) { return key == "bind" || key == "advertise" || key == "join"; };
  if (std::any_of(unset.begin(), unset.end(), is_address)) return;
  const AgentSettings& s = effective.settings;
  const auto advertise = s.advertise.empty() ? std::nullopt : std::optional(s.advertise);
  const auto found = find_address_problem(s.bind, advertise, s.join);
  if (!found) return;
  const std::string& origin = effective.origins.find(found->option)->second;
  const bool is_flag = origin.rfind("--", 0) == 0;
  problems.push_back(origin + (is_flag ? "" : ": " + std::string(found->option)) +
                     (found->text.empty() ? "" : " '" + found->text + "'") + ": " + found->message);
}

// The settings of one node: of the only one, or of one pool.
EffectiveSettings resolve_node(const std::vector<GivenSetting>& file, const std::vector<GivenSetting>& flags,
                               Problems& problems) {
  EffectiveSettings out;
  apply_preset(file, flags, out);
  std::vector<std::string> unset;
  apply(file, out, problems, unset);
  apply(flags, out, problems, unset);
  if (!out.settings.passphrase_file.empty() && !out.settings.passphrase_credential.empty()) {
    problems.push_back(out.origins["keys.passphrase_credential"] +
                       ": keys.passphrase_credential: cannot be combined with passphrase_file, which comes from " +
                       out.origins["keys.passphrase_file"] + "; set only one of them");
  }
  if (out.settings.serf_rpc_auth_file.empty() && serf::is_known_to_need_key(out.settings.serf_rpc)) {
    problems.push_back(out.origins["serf_rpc"] + ": " + serf::missing_key_problem(out.settings.serf_rpc));
  }
  const ClusterParameters& cluster = out.settings.parameters;
  if (cluster.path_attacker && (!cluster.defense || cluster.beta_ppm > kBetaMaxOnPath)) {
    problems.push_back(out.origins["bootstrap.path_attacker"] +
                       ": bootstrap.path_attacker: needs defense = true and a beta of at most 0.2");
  }
  if (!out.settings.minimum.value().is_valid()) {
    problems.push_back(out.origins["minimum.path_attacker"] + ": minimum.path_attacker: " + kMinimumPathRule);
  }
  if (has_all(cluster.features, kVoters) && !has_all(cluster.features, kViews)) {
    problems.push_back(out.origins["bootstrap.voters"] + ": bootstrap.voters: needs views = true");
  }
  check_together(file.empty() ? "" : file.front().file, out, unset, problems);
  check_addresses(out, unset, problems);
  read_federation(file, out.settings, problems);
  out.settings.health_checks = read_health_checks(file, problems);
  out.settings.allow = read_allow_rules(file, problems);
  return out;
}

EffectiveSettings resolve_pools(const std::vector<PoolInput>& inputs, Problems& problems) {
  EffectiveSettings out;
  for (const PoolInput& input : inputs) {
    EffectiveSettings pool = resolve_node(input.file, input.flags, problems);
    const bool is_first = &input == &inputs.front();
    if (is_first) out = pool;
    if (!is_first) pool.settings.health_checks.clear();
    pool.settings.pool = input.name;
    std::erase_if(pool.settings.handlers, [&](const Handler& one) { return !one.serves(input.name, is_first); });
    out.settings.pools.push_back(std::move(pool.settings));
    out.pool_origins.push_back(std::move(pool.origins));
  }
  // A value that could not be set has left a default, which would look like a second mistake.
  if (problems.empty()) check_pools_apart(out.settings.pools, inputs, problems);
  return out;
}

}  // namespace

Result<std::vector<GivenSetting>, Problems> parse_config(std::string_view text, const std::string& name) {
  const auto parsed = parse_toml(text, kPoolTable);
  if (!parsed) {
    const std::size_t begin = text.find_first_not_of(" \t\r\n");
    if (begin != std::string_view::npos && text[begin] == '{') {  // as Serf has it
      return Problems{name +
                      " is JSON; write it in TOML: `quorumor config example` prints a file with every setting, and "
                      "`quorumor config from-serf` converts Serf's files"};
    }
    const TomlProblem& p = parsed.error();
    return Problems{name + ":" + std::to_string(p.line) + ":" + std::to_string(p.column) + ": " + p.message};
  }
  std::vector<GivenSetting> out;
  for (const TomlEntry& entry : parsed.value()) out.push_back({name, entry});
  return out;
}

Result<std::vector<GivenSetting>, Problems> read_config_file(const std::filesystem::path& path) {
  const auto bytes = read_file(path, kConfigFileMax, Privacy::open);
  if (!bytes) return Problems{bytes.error().message};
  if (!bytes.value()) return Problems{path.string() + " does not exist"};
  return parse_config(as_text(*bytes.value()), path.string());
}

std::vector<std::string> advise_on_tags(const std::vector<GivenSetting>& file) {
  std::vector<std::string> out;
  for (const GivenSetting& given : file) {
    const TomlEntry& e = given.entry;
    if (e.table != kTagsName && e.table != full_name(kPoolTable, kTagsName)) continue;
    const std::string advice = tag_as_setting(e, e.table != kTagsName);
    if (!advice.empty()) out.push_back(given.at_key() + "this line sets a tag; " + advice);
  }
  return out;
}

GivenSetting given_by_flag(std::string_view table, std::string_view key, TomlValue value) {
  GivenSetting out;
  out.entry.table = table;
  out.entry.key = key;
  out.entry.value = std::move(value);
  return out;
}

Result<EffectiveSettings, Problems> resolve_settings(const std::vector<GivenSetting>& file,
                                                     const std::vector<GivenSetting>& flags) {
  Problems problems;
  const std::vector<PoolInput> pools = split_pools(file, flags, problems);
  EffectiveSettings out = pools.empty() ? resolve_node(file, flags, problems) : resolve_pools(pools, problems);
  std::vector<std::string> names;
  for (const PoolInput& pool : pools) names.push_back(pool.name);
  check_pool_references(file, names, problems);
  if (!problems.empty()) return bounded(problems);
  return out;
}

}  // namespace quorumor
