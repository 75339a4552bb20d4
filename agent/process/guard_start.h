// Starts a guard (guard.h) by executing this program's own file again. A fork would keep a copy of the owner's keys,
// which is not locked in memory and which outlives their wiping.
//
// * The child comes from vfork, so no copy exists even before the exec.
// * The file is opened before `main` and stays open. So a guard is always of its owner's release, even after an upgrade
//   has replaced the file, and it starts without /proc.
// * A guard takes over before `main` and before static constructors. So every program that links this file can start
//   guards, test programs too.
#pragma once

#include "agent/process/guard.h"

#include <sys/types.h>

namespace quorumor {

// Returns the guard's process id, or -1 with errno set. A later failure arrives on the plan's socket. Unless the plan
// is attached, `input`, `output` and `errors` become the program's standard descriptors.
pid_t start_guard(const GuardPlan& plan, char* const* environment, int input, int output, int errors);

}  // namespace quorumor
