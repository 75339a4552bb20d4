// `--pool NAME` for every command that takes a node's directory. Each pool of an agent has a directory and an admin
// socket of its own, so the option only replaces --dir, and no command needs to know of pools.
#pragma once

#include "base/failure.h"
#include "base/time.h"

#include <string>

namespace CLI {
class App;
}

namespace quorumor {

struct PoolChoice {
  std::string pool{}, directory{};  // as given; `pool` is empty without the option
  Duration patience{};              // how long the command would wait for an agent to start
};

// Call it once, after all commands are added. A command that has its own --pool is left alone.
// Unless `replacement` is empty, the chosen command gets it as --dir. Requires: `choice` outlives `app`.
void add_pool_options(CLI::App& app, PoolChoice& choice, const std::string& replacement);
// Reads the disk.
Fallible<std::string> directory_of(const PoolChoice& choice);

}  // namespace quorumor
