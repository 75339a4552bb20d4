// Finds and signals everything that a command has started, daemons included.
//
// The caller is a subreaper, so orphans stay its descendants. The command runs in a session of its own, so none of its
// processes can be in the caller's session, and no other process can be in one of its process groups.
#pragma once

#include "base/failure.h"

#include <sys/types.h>

namespace quorumor {

// Makes this process a subreaper that gets the exit statuses of its children. Fails if /proc does not show its PID
// namespace.
Fallible<void> adopt_orphans();

// Signals each process group of this process's descendants in other sessions, except the group `skipped`. Returns
// false if there is no such descendant, not even a zombie. A process that starts a new group meanwhile can be missed,
// so repeat a SIGKILL.
bool signal_descendants(int number, pid_t skipped = 0);

}  // namespace quorumor
