// An agent's first start with an invitation: makes an identity, applies until it is admitted, and stores the
// credential.
#pragma once

#include "agent/settings.h"
#include "base/failure.h"

#include <string>
#include <vector>

namespace quorumor {

// This machine's host name as a member's name. It may be invalid.
std::string own_host_name();
// Does nothing without an invitation, or if the directory has a credential. Otherwise it blocks until the node is
// admitted or is refused for good, and logs why it waits.
Fallible<void> enrol(const AgentSettings& settings, bool bootstrap);
// The invitation's introducers, if the file is still there and the credential has none. A renewal drops them.
std::vector<std::string> seeds_from_invitation(const AgentSettings& settings);

}  // namespace quorumor
