// The agent's configuration file (TOML), and how it combines with presets and flags: a flag overrides the file, the
// file overrides the preset. A file with any error is rejected as a whole. Each error (unknown or repeated keys, wrong
// types, values out of range, values that contradict each other) is one line with file, line, key, and what is allowed.
// Nothing is ignored or clamped. Why: a setting that silently has no effect would be noticed only during an outage.
#pragma once

#include "agent/settings.h"

#include <filesystem>
#include <map>

namespace quorumor {

inline constexpr std::size_t kConfigFileMax = 64 * 1024;  // bytes
inline constexpr std::size_t kProblemsMax = 20;           // lines; one more line says how many are left out

using Problems = std::vector<std::string>;  // never empty, one line each

// A setting given by a file, a flag or an environment variable.
struct GivenSetting {
  std::string file;  // empty: a flag or a variable
  TomlEntry entry;
  std::string variable{};  // its name (variables.h)

  std::string file_and_line() const { return file + ":" + std::to_string(entry.line); }
  // The start of a message: "agent.toml:3:1: ".
  std::string at_key() const { return at(entry.key_column); }
  std::string at_value() const { return at(entry.value_column); }
  std::string at(unsigned column) const { return file_and_line() + ":" + std::to_string(column) + ": "; }
};

struct EffectiveSettings {
  AgentSettings settings;
  // The source of each setting, by "key" or "table.key": "agent.toml:3", "--bind", "preset wan". Settings not listed
  // are defaults.
  using Origins = std::map<std::string, std::string, std::less<>>;
  Origins origins;
  std::vector<Origins> pool_origins;      // one for each of settings.pools
  std::vector<std::string> overridden{};  // the file's settings to which a flag or a variable gives another value
};

// A regular file of at most kConfigFileMax bytes; symbolic links are followed.
Result<std::vector<GivenSetting>, Problems> read_config_file(const std::filesystem::path& path);
// The same for a text; `name` replaces the file name in messages.
Result<std::vector<GivenSetting>, Problems> parse_config(std::string_view text, const std::string& name);
// One line for each tag that is named like a setting. A line at the end of a file belongs to its last table.
std::vector<std::string> advise_on_tags(const std::vector<GivenSetting>& file);
// The setting given by the flag for `key`: `--log-level` for log_level, without the table's name.
GivenSetting given_by_flag(std::string_view table, std::string_view key, TomlValue value);
// `flags` holds the variables, then the flags: a later entry overrides an earlier one.
// Both may be empty. On error: all problems, in the order of the file.
Result<EffectiveSettings, Problems> resolve_settings(const std::vector<GivenSetting>& file,
                                                     const std::vector<GivenSetting>& flags);

}  // namespace quorumor
