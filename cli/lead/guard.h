// The guard is a process between `quorumor lead` and its command. It stops the command before the lease ends.
//
// * It waits only for its timer, its children and the socket to `lead`, and writes no output. So a hung agent, a
//   paused `lead` or a full pipe cannot delay a stop.
// * A stop sends SIGTERM to all of the command's processes, and SIGKILL at `Deadlines::kill`. It begins at
//   `Deadlines::terminate`, on request, or when the command ends and leaves children. No renewal undoes it.
// * If `lead` dies, the guard sends SIGKILL at once.
// * It has its own session and blocks all signals, so signals for the process group of `lead` do not reach it.
#pragma once

#include "cli/client/boot_clock.h"

#include <csignal>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace quorumor {

struct Deadlines {
  BootTime terminate{}, kill{};
};

// One packet on the socket between `lead` and its guard.
struct GuardMessage {
  enum class Kind : std::int32_t {
    // To the guard.
    renew,   // with `deadlines`
    signal,  // `number` is for the command
    stop,
    // To `lead`.
    expired,      // `Deadlines::terminate` has passed, and the stop begins
    not_started,  // `number` is the errno
    stuck,        // a process survives SIGKILL
    exited,       // the command ended by itself with the exit code `number`, and no process is left
    stopped,      // the command was stopped and had the exit code `number`, and no process is left
  };
  Kind kind = Kind::stop;
  std::int32_t number = 0;
  Deadlines deadlines{};
};

struct Launch {
  std::vector<std::string> command;
  std::vector<std::pair<std::string, std::string>> variables;  // added to the environment
};

// These signals ask a program to end. They go to the command's process group, as from a terminal; others go to the
// command alone.
constexpr bool is_ending_signal(int number) noexcept {
  return number == SIGINT || number == SIGTERM || number == SIGQUIT;
}

// As a shell's: 127 if the program does not exist, otherwise 126.
int exit_code_of_start(int error) noexcept;

// Never blocks, and is safe in a signal handler.
void send_guard_message(int socket, const GuardMessage& message) noexcept;

// Requires: called in a new child process, with all signals blocked.
[[noreturn]] void become_guard(int socket, const Launch& launch, const Deadlines& deadlines);

}  // namespace quorumor
