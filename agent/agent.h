// The daemon that `quorumor agent` runs: one node, or one for each pool (pool_node.h). It owns what belongs to the
// process: the loop, signals, the HTTP port, the service manager, and the gateway between the pools.
#pragma once

#include "agent/config_file.h"
#include "base/failure.h"

#include <functional>

namespace quorumor {

// 2 is a usage error. A supervisor must not restart an agent that ended with 3 or 4. With pools, the agent runs until
// its last pool has ended, and exits with the highest of their codes, or with 1 if a failure has ended the agent.
enum AgentExit : int {
  kExitLeft = 0,
  kExitFailed = 1,
  kExitRevoked = 3,  // the authority has revoked this node, now or before this start
  kExitCloned = 4    // another process with this node's identity was started later
};

// The exit code of a start that has failed.
int exit_code_of(const Failure& failure) noexcept;

struct AgentOptions {
  AgentSettings settings;
  bool bootstrap = false;
  // Reads the configuration file again, with the same flags; empty: there is no file.
  std::function<Result<EffectiveSettings, Problems>()> reread;
  std::string release{};                       // RuntimeOptions::release
  std::vector<std::string> bootstrap_pools{};  // with `bootstrap`: the pools to start; empty: the only one
};

// Runs until a signal (SIGINT, SIGTERM and SIGQUIT leave the cluster first; a second signal ends the process at once),
// a leave by the API, a clone of this node, or its revocation. SIGHUP reads the configuration again; other signals that
// would end a process without a leave are ignored. A refusal by a seed does not end the agent, because refusals are
// unauthenticated. Returns the exit code; if it is not 0, prints the reason on stderr.
int run_agent(const AgentOptions& options);

}  // namespace quorumor
