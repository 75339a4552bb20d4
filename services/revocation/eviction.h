// Tells operators why a member is evicted, and how it can return.
#pragma once

#include "crypto/identity/authorities.h"
#include "crypto/identity/credential.h"
#include "services/revocation/verdict_file.h"

#include <optional>
#include <string>
#include <string_view>

namespace quorumor {

// `record`: the revocation, proof or closure that evicts the member. It is empty for a ban.
std::string eviction_reason(const Rumor& record);
// What the operator of an evicted node can do. `reason` is that of its eviction. The command for a *pardon*, a new
// credential for a revoked member, names the id, because the authority refuses a name that several members have had.
std::string way_back_of_revoked(const std::string& name, const NodeId& id, std::string_view reason);
// The line with which a node refuses to start. Empty unless the record evicts this credential and its signatures hold.
std::optional<std::string> own_eviction(const Authorities& authorities, const VerdictRecord& held,
                                        const Credential& own);

}  // namespace quorumor
