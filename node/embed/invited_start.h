// The part of Node::start that uses NodeOptions::invitation. A node has no thread before it is admitted, so the
// enrolment runs on the caller's.
#pragma once

#include "base/failure.h"
#include "node/io/runtime/runtime.h"
#include "quorumor/node.h"

namespace quorumor {

// Waits for a credential if the directory needs one, and adds what the start needs to `runtime`. Does nothing without
// an invitation. Throws Cancelled (cancel_scope.h).
Fallible<void> use_invitation(const NodeOptions& options, RuntimeOptions& runtime);

}  // namespace quorumor
