// One run of the command, as `quorumor lead` sees it: the other end of the guard's socket (guard.h), and the signals
// that are forwarded through it. Requires: the process has one thread, and at most one Job.
#pragma once

#include "base/failure.h"
#include "cli/lead/guard.h"
#include "pki/files/descriptor.h"

#include <sys/types.h>

#include <optional>
#include <string>

namespace quorumor {

// 0 if execvp would find a program of this name, otherwise the errno.
int find_program(const std::string& name);

// From now on, a signal handler forwards signals to the running job, even during a call to the agent.
void forward_signals() noexcept;
// The last signal that asked `lead` to end, or 0. SIGHUP counts only while no job runs.
int ending_signal() noexcept;

class Job {
 public:
  Job() = default;
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;
  ~Job();  // the guard then kills a command that still runs

  // Requires: adopt_orphans has succeeded.
  Fallible<void> start(const Launch& launch, const Deadlines& deadlines);
  void renew(const Deadlines& deadlines) const noexcept;
  void stop() const noexcept;
  // The guard's next message, if one arrives within `patience`. After `exited`, `stopped` or a failure, no process of
  // the command is left.
  Fallible<std::optional<GuardMessage>> next_message(std::chrono::milliseconds patience);

 private:
  Descriptor socket_;
  pid_t guard_ = -1;
};

}  // namespace quorumor
