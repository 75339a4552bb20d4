// The daemon that `quorumor agent` runs: a Runtime, its log, and the admin API on a Unix socket in NODEDIR.
#pragma once

#include "agent/config_file.h"

#include <functional>

namespace quorumor {

// Exit codes in addition to 0 (left), 1 (failed) and 2 (usage error). A supervisor must not restart an agent that ended
// with one of these.
enum AgentExit : int {
  kExitRevoked = 3,  // the authority has revoked this node, now or before this start
  kExitCloned = 4    // another process with this node's identity was started later
};

struct AgentOptions {
  AgentSettings settings;
  bool bootstrap = false;
  // Reads the configuration file again, with the same flags; empty: there is no file.
  std::function<Result<AgentSettings, Problems>()> reread;
  std::string release{};  // RuntimeOptions::release
};

// Runs until a signal (SIGINT, SIGTERM and SIGQUIT leave the cluster first; a second signal ends the process at once),
// a leave by the API, a clone of this node, or its revocation. SIGHUP reads the configuration again; other signals that
// would end a process without a leave are ignored. A refusal by a seed does not end the agent, because refusals are
// unauthenticated. Returns the exit code; if it is not 0, prints the reason on stderr.
int run_agent(const AgentOptions& options);

}  // namespace quorumor
