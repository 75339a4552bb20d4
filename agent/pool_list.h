// NODEDIR/pools, by which `--pool NAME` finds the other pools of the agent that runs in NODEDIR.
//
//   "quorumor pools 1" newline | {name, space, directory, newline} ...
//
// A directory is relative to NODEDIR, so that the list also holds where a container's volume is mounted elsewhere.
#pragma once

#include "base/failure.h"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

struct PoolPlace {
  std::string name{};
  std::filesystem::path directory{};
};

// Requires: this process holds the lock of `directory`. With no pools, it removes an earlier list.
Fallible<void> write_pool_list(const std::filesystem::path& directory, const std::vector<PoolPlace>& pools);
// Empty if there is no list. Leaves out each pool whose own list does not lead back to `directory`, so that a command
// in a copied directory cannot reach the original's agent.
Fallible<std::vector<PoolPlace>> read_pool_list(const std::filesystem::path& directory);
// The directory of the pool `name`. On error: the message lists the pools.
Fallible<std::filesystem::path> find_pool(const std::filesystem::path& directory, const std::string& name);
// Empty unless the text is a list.
std::vector<PoolPlace> decode_pool_list(std::string_view text);

}  // namespace quorumor
