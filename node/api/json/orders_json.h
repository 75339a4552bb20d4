// Request bodies for verdicts of the authority that an operator brings to a running agent.
#pragma once

#include "base/bytes.h"
#include "base/failure.h"

#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// A revocation or a force-leave as sent on the wire (content || signature, wire/records.h), with the endorsements that
// its signature may need: the cluster may not know the standby authority that signed it yet.
struct AuthorityOrder {
  ByteVector record;
  std::vector<ByteVector> endorsements{};
};

// {"record": "hex"}, or {"record": "hex", "endorsements": ["hex", ...]} with 1 to kEndorsedMax of them.
Fallible<AuthorityOrder> parse_order(std::string_view body);
std::string order_json(const AuthorityOrder& order);

}  // namespace quorumor
