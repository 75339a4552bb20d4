// One program in a process group of its own, with its whole input ready, and its output on a pipe. Starting it blocks
// until the program is loaded: never call this on the I/O thread.
#pragma once

#include "base/failure.h"
#include "pki/files/descriptor.h"

#include <sys/types.h>

#include <optional>
#include <string_view>
#include <vector>

namespace quorumor {

class ChildProcess {
 public:
  // The program is searched in PATH, and gets no descriptors but the first three, no blocked or ignored signal, and
  // this process's environment with `environment` ("NAME=VALUE") before it.
  static Fallible<ChildProcess> start(const std::vector<std::string>& command,
                                      const std::vector<std::string>& environment, std::string_view input);
  ChildProcess(ChildProcess&& other) noexcept;
  ChildProcess& operator=(ChildProcess&& other) noexcept;
  ~ChildProcess();  // kills the group of a program that still runs

  int output() const noexcept {
    return output_.get();
  }  // readable without blocking; standard output and standard error
  int has_ended() const noexcept { return ended_.get(); }  // a descriptor; readable once the program has ended
  // The status as waitpid gives it; empty while the program runs.
  std::optional<int> reap() noexcept;
  void kill_group() const noexcept;
  // Call after `reap` if a background job still holds the output pipe. Passes the pipe to a `cat` that discards the
  // output and ends with the job, so the job gets no SIGPIPE, even after this process has ended.
  Fallible<void> detach_output();

 private:
  ChildProcess() = default;
  pid_t pid_ = -1;  // -1: reaped
  Descriptor output_, ended_;
};

}  // namespace quorumor
