#include "agent/pool_settings.h"

#include "agent/handler_settings.h"
#include "base/names.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "node/io/store/host_port.h"

#include <algorithm>

namespace quorumor {
namespace {

bool is_unshared_setting(const TomlEntry& e) {
  return e.table.empty() &&
         (e.key == "dir" || e.key == "bind" || e.key == "advertise" || e.key == "join" || e.key == "invitation" ||
          e.key == "serf_rpc" || e.key == "read_only_dir" || e.key == "root");
}

void name_pool(const GivenSetting& given, std::vector<PoolInput>& pools, PoolInput& pool, Problems& problems) {
  const std::string name = word_from(given.entry.value.text);
  const bool is_taken = std::any_of(pools.begin(), pools.end(), [&](const PoolInput& p) { return p.name == name; });
  pool.name = name;
  if (given.entry.value.kind != TomlValue::Kind::text || !is_valid_name(name)) {
    problems.push_back(given.at_value() +
                       "pool.name: takes 1 to 64 characters of a-z, 0-9, '.', '_' and '-', in quotes");
    pool.name = "?";  // reported, so not also missing
  } else if (is_taken) {
    problems.push_back(given.at_value() + "pool.name: there is a pool '" + name + "' already; choose another name");
  }
}

// Adds an entry of a [[pool]] table, as an entry of a file without pools.
void add_to_pool(GivenSetting given, std::vector<PoolInput>& pools, Problems& problems) {
  TomlEntry& e = given.entry;
  PoolInput& pool = pools[e.element - 1];
  if (pool.place.empty()) pool.place = given.at_key();
  if (e.table.empty()) return;  // an empty table
  e.table.erase(0, kPoolTable.size() + 1);
  e.element = 0;
  if (e.table.empty() && e.key == "name") return name_pool(given, pools, pool, problems);
  if (is_process_setting(e.table, e.key)) {
    return problems.push_back(given.at_key() + "'" + e.key + "' applies to all pools; move it above the first table");
  }
  if (e.table == kHandlerTable || (e.table.empty() && e.key == kHandlerTable)) {
    return problems.push_back(given.at_key() + "write [[handler]], and name its pool there: pool = \"NAME\"");
  }
  const auto is_same = [&e](const GivenSetting& other) {
    return other.entry.table.empty() && other.entry.key == e.key;
  };
  const auto above = std::find_if(pool.file.begin(), pool.file.end(), is_same);
  if (is_unshared_setting(e) && above != pool.file.end()) {
    return problems.push_back(given.at_key() + "'" + e.key + "' of the first pool is set on line " +
                              std::to_string(above->entry.line) +
                              " already; remove one, or put a [[pool]] with only a name before this one");
  }
  pool.file.push_back(std::move(given));
}

bool is_same_port(const std::string& one, const std::string& other) {
  const auto a = parse_host_port(one, {}), b = parse_host_port(other, {});
  if (!a || !b || a.value().port == 0 || a.value().port != b.value().port) return false;
  const auto covers = [](const std::string& wildcard, const std::string& host) {
    return wildcard == (host.find(':') == std::string::npos ? "0.0.0.0" : "::");
  };
  const std::string &first = a.value().host, &second = b.value().host;
  return first == second || covers(first, second) || covers(second, first);
}

bool is_same_directory(const std::filesystem::path& one, const std::filesystem::path& other) {
  return (one / "").lexically_normal() == (other / "").lexically_normal();
}

}  // namespace

std::string_view array_of(const TomlEntry& entry) noexcept {
  if (entry.element == 0) return {};
  const std::string_view table = entry.table.empty() ? entry.key : entry.table;
  return table.starts_with("pool.") ? kPoolTable : table;
}

bool is_process_setting(std::string_view table, std::string_view key) noexcept {
  return table.empty() && (key == "http" || key == "log" || key == "log_level" || key == "name" || key == "config_dir");
}

std::vector<PoolInput> split_pools(const std::vector<GivenSetting>& file, const std::vector<GivenSetting>& flags,
                                   Problems& problems) {
  std::size_t count = 0;
  for (const GivenSetting& given : file) {
    if (array_of(given.entry) != kPoolTable || given.entry.element <= count) continue;
    if (given.entry.element > kPoolsMax) {
      problems.push_back(given.at_key() + "too many pools; an agent has " + std::to_string(kPoolsMax) + " at most");
      break;
    }
    count = given.entry.element;
  }
  std::vector<PoolInput> out(count);
  for (std::size_t i = 0; i < count; ++i) {
    const auto applies = [i](const GivenSetting& given) {
      return array_of(given.entry) != kPoolTable && (i == 0 || !is_unshared_setting(given.entry));
    };
    std::copy_if(file.begin(), file.end(), std::back_inserter(out[i].file), applies);
    std::copy_if(flags.begin(), flags.end(), std::back_inserter(out[i].flags), applies);
  }
  for (const GivenSetting& given : file) {
    if (array_of(given.entry) == kPoolTable && given.entry.element <= count) add_to_pool(given, out, problems);
  }
  for (const PoolInput& pool : out) {
    if (pool.name.empty()) problems.push_back(pool.place + "this pool lacks a name, such as name = \"wan\"");
  }
  return out;
}

void check_pools_apart(const std::vector<AgentSettings>& pools, const std::vector<PoolInput>& inputs,
                       Problems& problems) {
  for (std::size_t i = 1; i < pools.size(); ++i) {
    const AgentSettings& pool = pools[i];
    const std::string subject = inputs[i].place + "pool '" + pool.pool + "' ";
    if (pool.dir.empty()) problems.push_back(subject + "lacks dir; each pool needs a directory of its own");
    for (std::size_t before = 0; before < i; ++before) {
      const AgentSettings& other = pools[before];
      if (!pool.dir.empty() && is_same_directory(pool.dir, other.dir)) {
        problems.push_back(subject + "has the dir of pool '" + other.pool +
                           "'; each pool needs a directory of its own");
      }
      const auto shared =
          std::find_first_of(pool.bind.begin(), pool.bind.end(), other.bind.begin(), other.bind.end(), is_same_port);
      if (shared == pool.bind.end()) continue;
      problems.push_back(subject + "listens on " + *shared + ", as pool '" + other.pool +
                         "' does; set bind to a port of its own");
    }
  }
}

void check_pool_references(const std::vector<GivenSetting>& file, const std::vector<std::string>& names,
                           Problems& problems) {
  // A wrong name is reported already, and may be the one that is meant.
  if (!std::all_of(names.begin(), names.end(), [](const std::string& name) { return is_valid_name(name); })) return;
  for (const GivenSetting& given : file) {
    const TomlEntry& e = given.entry;
    const bool is_of_handler = e.table == kHandlerTable && e.key == "pool";
    const bool is_of_forward = e.table == "forward" && (e.key == "from" || e.key == "to");
    if (e.element == 0 || (!is_of_handler && !is_of_forward)) continue;
    for (const std::string& text : e.value.list()) {
      const std::string name = word_from(text);
      if ((is_of_handler && name == "*") || std::find(names.begin(), names.end(), name) != names.end()) continue;
      problems.push_back(given.at_value() + e.table + "." + e.key + ": " + no_such_pool(name, names));
    }
  }
}

std::string no_such_pool(const std::string& name, const std::vector<std::string>& names) {
  return "there is no pool '" + one_line(name.substr(0, kNameMax)) + "'; " +
         (names.empty() ? "the agent's file has no [[pool]]" : "the pools are " + comma_list(names));
}

}  // namespace quorumor
