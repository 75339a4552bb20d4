#include "agent/config_directory.h"

#include "agent/allow_settings.h"
#include "agent/handler_settings.h"
#include "agent/health_check_settings.h"
#include "agent/pool_settings.h"
#include "base/text.h"
#include "pki/files/file.h"

#include <algorithm>
#include <map>
#include <set>
#include <system_error>

namespace quorumor {
namespace {

Problems config_dir_problem(const std::string& message) { return {one_line("config_dir: " + message)}; }

Fallible<std::set<std::string>> list_config_directory(const std::filesystem::path& path) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error)) {
    if (names.size() == ConfigDirectory::kEntriesMax) {
      return fail(path.string() + " has more than " + std::to_string(ConfigDirectory::kEntriesMax) +
                  " entries; use a directory that holds only the agent's files");
    }
    names.insert(at->path().filename().string());
  }
  if (error) return fail("cannot list " + path.string() + ": " + error.message() + "; let the agent's user read it");
  return names;
}

bool is_hidden_or_backup(std::string_view name) {
  return name.starts_with('.') || name.starts_with('#') || name.ends_with('~');
}

// An upgrade creates agent.d but keeps the main file, which then lacks the setting.
std::vector<std::string> unread_files_beside(const std::filesystem::path& main_file) {
  const std::filesystem::path usual = std::filesystem::path(main_file).replace_extension(".d");
  std::vector<std::string> out;
  const auto names = list_config_directory(usual);
  if (!names) return out;
  for (const std::string& name : names.value()) {
    if (name.ends_with(".toml") && !is_hidden_or_backup(name)) out.push_back(one_line((usual / name).string()));
  }
  return out;
}

bool is_outside_added_tables(const GivenSetting& given) {
  const std::string_view array = array_of(given.entry);
  return array != kAllowTable && array != kHandlerTable && array != kHealthCheckTable;
}

// Numbers the file's tables after those that `all` has already.
void append_config_file(std::vector<GivenSetting>& all, const std::vector<GivenSetting>& file) {
  std::map<std::string, unsigned> counts;
  for (const GivenSetting& given : all) counts[std::string(array_of(given.entry))] = given.entry.element;
  for (GivenSetting given : file) {
    given.entry.element += counts[std::string(array_of(given.entry))];
    all.push_back(std::move(given));
  }
}

}  // namespace

Result<ConfigDirectory, Problems> read_config_directory(const std::filesystem::path& path) {
  if (const auto checked = check_protected_directory(path); !checked)
    return config_dir_problem(checked.error().message);
  const auto names = list_config_directory(path);
  if (!names) return config_dir_problem(names.error().message);
  ConfigDirectory out;
  for (const std::string& name : names.value()) {
    if (is_hidden_or_backup(name)) continue;
    const std::string file = (path / name).string();
    if (!name.ends_with(".toml")) {
      out.ignored.push_back(one_line(file));
      continue;
    }
    if (out.files.size() == ConfigDirectory::kFilesMax) {
      return config_dir_problem(path.string() + " has more than " + std::to_string(ConfigDirectory::kFilesMax) +
                                " .toml files; join some of them");
    }
    const auto content = read_protected_file(file, kConfigFileMax);
    if (!content) return config_dir_problem(content.error().message);
    BOOST_OUTCOME_TRY(auto entries, parse_config(as_text(content.value()), one_line(file)));
    out.files.push_back(std::move(entries));
  }
  return out;
}

Result<std::vector<GivenSetting>, Problems> merge_config_files(const std::vector<std::vector<GivenSetting>>& added,
                                                               const std::vector<GivenSetting>& main_file) {
  std::vector<GivenSetting> out;
  for (const std::vector<GivenSetting>& file : added) {
    if (const auto other = std::ranges::find_if(file, is_outside_added_tables); other != file.end()) {
      return Problems{other->at_key() +
                      "a file in config_dir takes only [[allow]], [[handler]] and [[health_check]] tables; "
                      "correct the table's name, or move this setting to the main file"};
    }
    append_config_file(out, file);
  }
  append_config_file(out, main_file);
  return out;
}

Result<EffectiveSettings, Problems> resolve_with_directory(const std::vector<GivenSetting>& file,
                                                           const std::vector<GivenSetting>& flags) {
  BOOST_OUTCOME_TRY(EffectiveSettings out, resolve_settings(file, flags));
  if (out.settings.config_dir.empty()) {
    if (!file.empty()) out.settings.ignored_files = unread_files_beside(file.front().file);
    return out;
  }
  BOOST_OUTCOME_TRY(ConfigDirectory directory, read_config_directory(out.settings.config_dir));
  BOOST_OUTCOME_TRY(const auto merged, merge_config_files(directory.files, file));
  BOOST_OUTCOME_TRY(out, resolve_settings(merged, flags));
  out.settings.ignored_files = std::move(directory.ignored);
  return out;
}

}  // namespace quorumor
