// Asks a running agent for its invited members, and gives it the closures of an order.
#pragma once

#include "pki/authority_record.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// The credential records in the output of `quorumor admissions`. Empty if the text is something else.
std::optional<std::vector<ByteVector>> parse_admissions(std::string_view text);
Fallible<std::vector<ByteVector>> ask_admissions(const std::string& dir);
// The names of the agent's members that the order would evict, because its closures do not list them.
Fallible<std::vector<std::string>> voided_members(const std::string& dir, const AuthorityRecord& order);
// Publishes the order's further closures.
Fallible<void> publish_closures(const std::string& dir, const AuthorityRecord& order);

}  // namespace quorumor
