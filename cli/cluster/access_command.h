// `quorumor access`, and what `quorumor check` says of access.
#pragma once

#include "node/api/access_report.h"

namespace quorumor {

// Only warnings: handlers that any member can run, and open invitations of evicted members.
std::vector<CheckResult> advise_on_access(const api::GetAccess::Result& any_member);

}  // namespace quorumor
