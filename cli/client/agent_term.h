// Compares the term of a running agent with that of an authority or of its order.
#pragma once

#include "cli/client/admin_views.h"
#include "crypto/identity/term.h"

#include <string>

namespace quorumor {

// As check_same_term. Requires: the agent is in the signer's cluster.
Fallible<void> check_agent_term(const std::string& dir, const api::Received<api::Status>& status, const Term& of_signer,
                                const std::string& signer);

}  // namespace quorumor
