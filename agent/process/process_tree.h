// Finds and signals everything that a program has started, daemons included.
//
// The caller is a subreaper, so orphans stay its descendants. The program runs in a session of its own, so none of its
// processes can be in the caller's session, and no other process can be in one of its process groups.
//
// With hidepid (systemd's ProtectProc), /proc hides the user's own processes that are not dumpable. They are found in
// their parent's list of children. If that parent is hidden too, they are found once it has ended.
#pragma once

#include <sys/types.h>

namespace quorumor {

// Makes this process a subreaper that gets the exit statuses of its children. False if that fails, or if /proc does not
// show its PID namespace. `signal_descendants` then finds nothing.
bool adopt_orphans() noexcept;

// Signals the process group `known`, unless it is 0, and the groups of this process's descendants in other sessions:
// each once. Returns false if there is no such group. A process that starts a new group meanwhile
// can be missed, so repeat a SIGKILL.
bool signal_descendants(int number, pid_t known = 0) noexcept;
// Sends SIGTERM to those descendants that ignore the signal `ignored`, as a shell's background jobs do with SIGINT.
// Hidden descendants get it too, because they may ignore that signal.
void terminate_descendants_that_ignore(int ignored) noexcept;

// Reaps all children that have ended. Process 1 of a container gets all orphans, so a command that runs for long calls
// this in each pause.
void reap_children() noexcept;

}  // namespace quorumor
