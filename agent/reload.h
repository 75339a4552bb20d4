// What a running agent applies from settings that were read again: the log level, tags, rules, handlers, health checks,
// and new addresses to join through. All other settings are fixed at the start; changes to them are listed, so that
// operators know that they need a restart.
#pragma once

#include "agent/config_file.h"

namespace quorumor {

struct Reload {
  std::vector<std::string> join;  // new addresses
  bool has_new_tags = false, has_new_handlers = false, has_new_checks = false, has_new_rules = false;
  std::vector<std::string> deferred;    // names of changed settings that need a restart
  std::vector<std::string> of_cluster;  // names of changed settings that count only when a cluster is started
};
Reload compare_settings(const AgentSettings& running, const AgentSettings& now);
// One line for the log.
std::string to_sentence(const Reload& reload, const AgentSettings& now);
// One line for each tag of the configuration, or of the one `before` it, that a command overrides.
std::vector<std::string> overridden_tag_lines(const Tags& configured, const Tags& in_force, const Tags& before);

}  // namespace quorumor
