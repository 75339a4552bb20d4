// `quorumor access`, and what `quorumor check` says of access.
#pragma once

#include "node/api/access_report.h"

namespace quorumor {

// Only warnings: handlers that any member can run, and open invitations of evicted members.
std::vector<CheckResult> advise_on_access(const api::GetAccess::Result& any_member);

// Warns that this node's own `rule` refuses `what`, such as "user:deploy".
void warn_of_own_rule(const std::string& rule, const std::string& what);
// Asks the agent, and warns if it has such a rule. `kind` is as in a rule's `on`.
void warn_if_refused_here(const std::string& dir, const std::string& kind, const std::string& name);

}  // namespace quorumor
