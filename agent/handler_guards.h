// Matches the configured handlers with the [[allow]] rules, for `quorumor config check`. A rule *guards* a handler if
// it decides about some data that runs the handler.
#pragma once

#include "agent/config_file.h"

#include <string>
#include <vector>

namespace quorumor {

// One trigger of a handler, or the part of it that one rule decides.
struct HandlerGuard {
  std::string handler;  // "'deploy' (agent.toml:9)"
  std::string on;       // "user:deploy"
  std::string rule;     // "rule 1 (agent.toml:3)", or "none"
  std::string senders;  // who can run the handler: "2 signers of role:ops"
};
std::vector<HandlerGuard> handler_guards(const AgentSettings& settings);

// One line for each rule with several signers that guards no handler, and for each name in such a rule that looks like
// a misspelling of a handler's name.
std::vector<std::string> idle_signer_warnings(const AgentSettings& settings);

}  // namespace quorumor
