// The one way to run a program: for handlers, health checks, `lead` and `render`. This is the owner's end of the socket
// to a guard (guard.h), which starts and stops the program. So no call waits for a program to load.
#pragma once

#include "agent/process/guard.h"
#include "agent/process/program_output.h"
#include "base/failure.h"
#include "pki/files/descriptor.h"

#include <poll.h>
#include <sys/types.h>

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {

// From SIGTERM to SIGKILL, for a program without a lease.
inline constexpr std::chrono::seconds kStopGrace{1};

inline Deadlines time_limit(BootTime length) {
  const BootTime end = boot_time() + length;
  return {end, end + kStopGrace};
}

struct Launch {
  std::vector<std::string> command;        // the program is searched in PATH
  std::vector<std::string> environment{};  // "NAME=VALUE", in addition to this process's
  Deadlines deadlines{};
  bool keeps_background_jobs = false;  // if the program ends by itself
  bool is_answer = false;              // see ProgramOutput
  bool splits_errors = false;          // standard error has a pipe of its own
};

class ChildProcess {
 public:
  using Started = Fallible<std::unique_ptr<ChildProcess>>;

  // The program gets its whole input at once, a pipe for standard output and standard error, no other descriptor, and
  // no blocked or ignored signal. A program that cannot be loaded shows later, in `ChildState::start_error`.
  static Started start(const Launch& launch, std::string_view input = {});
  // The program inherits this process's descriptors and ignored signals.
  static Started start_attached(const Launch& launch);
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;
  ~ChildProcess();  // stops what still runs, and waits until shortly after its SIGKILL at most

  void renew(const Deadlines& deadlines) const noexcept;
  void signal(int number) const noexcept;  // safe in a signal handler
  // Undoes a SIGSTOP of the guard, which keeps no deadline while it is paused. Safe in a signal handler.
  void resume_guard() const noexcept;
  void stop(BootTime kill = boot_time() + kStopGrace) noexcept;

  // The guard's socket, the output and the errors, or -1 for a closed one. Call `update` when one is readable.
  std::array<pollfd, 3> sources() const noexcept;
  // Waits for news for `patience` at most, and reads them.
  const ChildState& update(std::chrono::milliseconds patience = {});
  const ChildState& state() const noexcept { return state_; }
  ProgramOutput& output() noexcept { return output_.content; }
  ProgramOutput& errors() noexcept { return errors_.content; }  // empty without `splits_errors`
  // The guard was killed. The program dies with it, but its children run on.
  bool is_guard_lost() const noexcept { return state_.has_ended && !has_last_packet_; }

  // Both require: the state has a status.
  int exit_code() const noexcept;  // as a shell's
  std::string ending() const;      // "exit code 3", "ended by signal 9" or "cannot start: ..."

  // Call after the end. If a background job still holds an output pipe, passes the pipe to a `cat` that discards the
  // output and ends with the job. So the job gets no SIGPIPE, even after this process has ended.
  Fallible<void> detach_output();

 private:
  struct Pipe {
    ProgramOutput content;
    Descriptor read_end{};

    Fallible<Descriptor> open();  // returns the other end
    bool has_writer() const noexcept { return read_end.is_open() && !content.is_closed(); }
    pollfd source() const noexcept { return {has_writer() ? read_end.get() : -1, POLLIN, 0}; }
  };

  ChildProcess(Pipe output, Pipe errors) : output_(std::move(output)), errors_(std::move(errors)) {}
  static Fallible<void> detach(Pipe& pipe);
  static Started spawn(const Launch& launch, const Descriptor& input);
  void send(const GuardRequest& request) const noexcept;
  void receive();

  pid_t guard_ = -1;
  Descriptor socket_;
  Pipe output_, errors_;
  ChildState state_;
  BootTime kill_ = BootTime::max();  // the earliest that `stop` has set
  bool has_last_packet_ = false;
};

}  // namespace quorumor
