// The directory `config_dir`, whose files add [[allow]], [[handler]] and [[health_check]] tables to the main file.
//
// Rules:
// * Files named *.toml are read in the byte order of their names, and their tables come before the main file's. So an
//   added rule decides before the main file's rule for `*`.
// * A file can run programs as the agent. So the directory and its files must belong to root or to the agent's user,
//   and only their owner may write to them or to the directories above them. Links are followed, and checked likewise.
// * A skipped rule would let more members act. So a missing directory or an unreadable file is an error.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

struct ConfigDirectory {
  static constexpr std::size_t kFilesMax = 64;      // of kConfigFileMax bytes each
  static constexpr std::size_t kEntriesMax = 1024;  // including those that are not read

  std::vector<std::vector<GivenSetting>> files{};
  std::vector<std::string> ignored{};  // paths with another ending, except hidden files and editors' backups
};

Result<ConfigDirectory, Problems> read_config_directory(const std::filesystem::path& path);
// Returns the entries as if all were in one file. Fails if an added file has anything but the three kinds of table.
Result<std::vector<GivenSetting>, Problems> merge_config_files(const std::vector<std::vector<GivenSetting>>& added,
                                                               const std::vector<GivenSetting>& main_file);
// As resolve_settings, but also reads the directory that the settings name.
Result<EffectiveSettings, Problems> resolve_with_directory(const std::vector<GivenSetting>& file,
                                                           const std::vector<GivenSetting>& flags);

}  // namespace quorumor
