// The [[pool]] tables of the configuration file. Each pool is a complete node, so a table takes any setting of a node,
// and the tables [pool.tags], [pool.events], [pool.keys] and [pool.bootstrap].
//  * A setting above the tables, a variable or a flag applies to every pool.
//  * The exceptions are those that two nodes cannot share: dir, bind, advertise, join and invitation. They apply to the
//    first pool. So an agent keeps its cluster when its file gets pools.
//  * http, log, log_level and the member's name belong to the process. In a pool's table, `name` is the pool's.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

inline constexpr std::string_view kPoolTable = "pool";
inline constexpr std::size_t kPoolsMax = 8;

// The name of the array of tables that holds this entry: "pool" also for [pool.tags]. Empty if there is none.
std::string_view array_of(const TomlEntry& entry) noexcept;
bool is_process_setting(std::string_view table, std::string_view key) noexcept;

// The input of one pool, as if the agent had no other.
struct PoolInput {
  std::string name{};
  std::string place{};  // of its table, as the start of a message
  std::vector<GivenSetting> file{}, flags{};
};
// Empty if the file has no [[pool]]. At most kPoolsMax.
std::vector<PoolInput> split_pools(const std::vector<GivenSetting>& file, const std::vector<GivenSetting>& flags,
                                   Problems& problems);
// Finds pools without a directory, and pools that share a directory or a port. Requires: one input for each pool.
void check_pools_apart(const std::vector<AgentSettings>& pools, const std::vector<PoolInput>& inputs,
                       Problems& problems);
// Finds the keys of [[handler]] and [[forward]] that name a pool which does not exist.
void check_pool_references(const std::vector<GivenSetting>& file, const std::vector<std::string>& names,
                           Problems& problems);
// "there is no pool 'wna'; the pools are dc1, wan"
std::string no_such_pool(const std::string& name, const std::vector<std::string>& names);

}  // namespace quorumor
