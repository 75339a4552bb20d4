// The flags of `quorumor agent`, and their combination with a configuration file. The agent's start and `quorumor
// config check` use the same function, so the check accepts exactly what the agent accepts.
#pragma once

#include "agent/config_file.h"
#include "cli/common/cli11.h"

namespace quorumor {

struct AgentFlags {
  std::string config, dir, advertise;
  std::vector<std::string> bind, join, pools;
  bool bootstrap = false, views = false, voters = false;
  std::string preset, log, log_level, http, invitation, name, root;
  std::string serf_rpc, serf_rpc_auth_file;
  std::string beta, epsilon, suite, defense, path_attacker;
  std::string passphrase_file, passphrase_credential;
};

// All but --config. Requires: `flags` outlives the command.
void add_agent_flags(CLI::App* command, AgentFlags& flags);
Result<EffectiveSettings, Problems> load_agent(const AgentFlags& flags);

}  // namespace quorumor
