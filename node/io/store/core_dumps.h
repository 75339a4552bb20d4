// Every process that handles a key calls this first.
#pragma once

#include "base/failure.h"

namespace quorumor {

// Disables core dumps, and debuggers of the same user: both would expose secrets outside guarded memory (files being
// read, TLS, registers).
Fallible<void> forbid_core_dumps();

}  // namespace quorumor
