// The check before a feature order (wire/features.h) is published.
#pragma once

#include "base/failure.h"
#include "services/operations/interface.h"

namespace quorumor {

// Fails if the order (content || signature) would cut off a live member, and names those members. Also fails if this
// node cannot tell: it has not joined, or it lacks a live member's body. A record that does not decode passes, because
// the core refuses it.
Fallible<void> check_members_support(const RouteContext& context, Bytes order);

}  // namespace quorumor
