// The guard is a process between a program and its owner: the agent, `lead` or `render` (child_process.h). It adopts
// the program's orphans, so it can stop all of the program's processes, in whatever group or session they are.
//
// * It waits only for its timer, its children and the socket to the owner. So a hung agent, a paused `lead` or a full
//   pipe cannot delay a stop.
// * A stop sends one SIGTERM to each process, and SIGKILL at `Deadlines::kill`. It begins at `Deadlines::terminate`, on
//   request, or when the program ends and leaves processes behind. No renewal undoes it.
// * A forwarded ending signal sets no deadline. Renewals then count until the last process has ended, whether or not
//   the program is a wrapper that ends first. After that wrapper, only processes that ignore the signal get SIGTERM.
// * If the owner dies, the guard sends SIGKILL at once, because the owner's successor may start the program again.
// * It has its own session and blocks all signals, so signals for the owner's process group do not reach it.
// * It is a freshly executed program (guard_start.h), so it has none of the owner's keys.
#pragma once

#include "agent/process/boot_clock.h"

#include <csignal>
#include <cstdint>
#include <optional>

namespace quorumor {

struct Deadlines {
  BootTime terminate = BootTime::max(), kill = BootTime::max();
};

// One packet from the owner to the guard.
struct GuardRequest {
  enum class Kind : std::int32_t {
    renew,   // with `deadlines`
    signal,  // `number` is for the program
    stop,    // with SIGKILL at `deadlines.kill`, if that is earlier than before
  };
  Kind kind = Kind::stop;
  std::int32_t number = 0;
  Deadlines deadlines{};
};

// One packet from the guard to the owner, after each change. No field goes back to its first value.
struct ChildState {
  std::optional<int> status{};  // of the program itself, as waitpid gives it
  int start_error = 0;          // an errno
  bool has_expired = false;     // `Deadlines::terminate` has begun a stop
  bool was_stopped = false;     // a stop began before the program had ended
  bool has_leftovers = false;   // the program has ended and left processes behind, which are being stopped
  bool was_killed = false;      // a process still ran at `Deadlines::kill`
  bool is_stuck = false;        // a process has survived SIGKILL for two seconds
  bool has_ended = false;       // no process is left, apart from background jobs that may stay

  bool operator==(const ChildState&) const = default;
};

// In a guard that is not attached, this descriptor is the program's standard error. The guard's own is its owner's.
inline constexpr int kProgramErrors = 5;

struct GuardPlan {
  char* const* command = nullptr;  // as for execvp
  Deadlines deadlines{};
  bool keeps_background_jobs = false;
  bool is_attached = false;  // the program inherits the owner's descriptors and ignored signals
  int socket = -1;
};

// These signals ask a program to end. They go to all of its processes; others go to the program alone.
constexpr bool is_ending_signal(int number) noexcept {
  return number == SIGINT || number == SIGTERM || number == SIGQUIT;
}

// As a shell's: 127 if the program does not exist, otherwise 126.
int exit_code_of_start(int error) noexcept;

// Requires: this process has its own session, the program's environment and descriptors, and all signals blocked.
[[noreturn]] void become_guard(const GuardPlan& plan) noexcept;
// Sends the last packet and exits. Safe in a child of vfork.
[[noreturn]] void end_guard(int socket, ChildState last) noexcept;

}  // namespace quorumor
