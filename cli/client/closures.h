// Asks a running agent for its invited members, and gives it the closures of an order.
#pragma once

#include "pki/authority_record.h"
#include "services/admission/account.h"

#include <string>
#include <vector>

namespace quorumor {

Fallible<Account> ask_admissions(const std::string& dir);
// The members, listed or not, that the order would evict, because its closures do not list them. Each is given by its
// name, or by its id if another member holds that name.
Fallible<std::vector<std::string>> voided_members(const std::string& dir, const AuthorityRecord& order);
// Publishes the order's further closures.
Fallible<void> publish_closures(const std::string& dir, const AuthorityRecord& order);
// One line for each invitation that a revocation closes, wholly or in part.
std::string closures_text(const AuthorityRecord& order);

}  // namespace quorumor
