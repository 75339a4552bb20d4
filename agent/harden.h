// Process settings that the agent applies before it reads a key.
#pragma once

#include "base/failure.h"

#include <cstddef>

namespace quorumor {

// Ignores signals that would end the process by default but have no meaning for an agent. Why: to the cluster, an agent
// that ends without a leave looks like a crash. The caller handles SIGHUP, SIGINT, SIGTERM and SIGQUIT.
void ignore_stray_signals() noexcept;
// Disables core dumps and debuggers (disk/core_dumps.h). Then ensures a limit of at least `descriptors` open files,
// raising the soft limit if the hard limit allows it: an agent that runs out of descriptors under load could no longer
// persist its state. The soft limit also gets room for `optional` more, as far as the hard limit allows.
Fallible<void> harden_process(std::size_t descriptors, std::size_t optional);

}  // namespace quorumor
