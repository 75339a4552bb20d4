// The answer of GET /v1/why: one member's explanation (node/core/explanation.h) as JSON. Every time is given twice: `x`
// as wall time, to compare with other machines' logs, and `x_ms` as an age, which clock changes do not affect. Unknown
// or inapplicable values are null.
#pragma once

#include "node/core/explanation.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// `at`: the wall clock at explanation.at.
std::string why_json(const Explanation& explanation, WallTime at);
// The answer of GET /v1/audit: {"authority": "hex", "why": as above, "certificate": "hex" or null}. The certificate's
// reader checks it with the authority's key.
std::string audit_json(const std::string& why, const PublicKey& authority, Bytes certificate);
// One line that suggests the most similar existing name.
std::string no_such_member(std::string_view name, const std::vector<std::string>& names);

}  // namespace quorumor
