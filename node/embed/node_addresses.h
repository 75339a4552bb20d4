// Reads the addresses of NodeOptions by the rules of an agent's configuration.
#pragma once

#include "base/failure.h"
#include "node/io/runtime/runtime.h"
#include "quorumor/node.h"

#include <string>
#include <vector>

namespace quorumor {

// Sets `bind`, `advertise` and `join`, each with its port.
Fallible<void> apply_addresses(const NodeOptions& options, RuntimeOptions& out);
Fallible<std::vector<std::string>> complete_seeds(std::vector<std::string> seeds);

}  // namespace quorumor
