// The facts that the agent's log adds to a line about the use of a right (docs/reference/agent.md).
#pragma once

#include "membership/parts/results/report.h"

#include <cstdint>
#include <string>

namespace quorumor {

// The protocol's thread must not hash a very large payload. The line about it has the payload's root, also a digest.
enum class Hashing : std::uint8_t { up_to_1_mib, any_size };

// "; signed by n1 (ID, roles ops), n2 (ID, roles ops); sha256 DIGEST". State and checks have only the digest of a
// value.
std::string use_facts(const Delivery& data, Hashing hashing);
// The sender of the data: "n1", "n1, n2" or "dc2/n1". Each such source has its own rate limit in the log.
std::string source_of(const Delivery& data);
// "roles keymaster, ops" or "no role".
std::string roles_phrase(const std::vector<std::string>& roles);

}  // namespace quorumor
