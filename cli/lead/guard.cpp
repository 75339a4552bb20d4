#include "cli/lead/guard.h"

#include "cli/lead/process_tree.h"
#include "pki/files/descriptor.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <iterator>
#include <optional>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kKillPause{20};
constexpr int kKillsUntilStuck = 100;

// The command has no controlling terminal, so job control would not keep it from reading the shell's input.
void drop_input_in_background() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  if (foreground < 0 || foreground == ::getpgrp()) return;
  const Descriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (nothing.is_open()) ::dup2(nothing.get(), STDIN_FILENO);
}

// Signals that the caller of `lead` ignores stay ignored, as with nohup.
void restore_signals() {
  for (int number = 1; number < NSIG; ++number) {
    struct sigaction action {};
    const bool is_ignored = ::sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
    if (!is_ignored || number == SIGPIPE || number == SIGXFSZ) std::signal(number, SIG_DFL);  // main ignores these two
  }
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

[[noreturn]] void become_command(int socket, Launch launch, pid_t guard) {
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guard) ::_exit(1);
  restore_signals();
  for (const auto& [name, value] : launch.variables) ::setenv(name.c_str(), value.c_str(), 1);
  std::vector<char*> words;
  words.reserve(launch.command.size() + 1);
  for (std::string& word : launch.command) words.push_back(word.data());
  words.push_back(nullptr);
  ::execvp(launch.command.front().c_str(), words.data());
  const int error = errno;
  send_guard_message(socket, {GuardMessage::Kind::not_started, error});
  ::_exit(exit_code_of_start(error));
}

// So that the guard survives `killall -9 quorumor` and `pkill -9 -f 'quorumor lead'`. The arguments lie in one block.
void rename_process(std::string_view name) {
  ::prctl(PR_SET_NAME, std::string(name).c_str());
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  const std::string words{std::istreambuf_iterator<char>(file), {}};
  if (words.size() <= name.size() || !words.starts_with(program_invocation_name)) return;
  std::fill_n(program_invocation_name, words.size(), '\0');
  name.copy(program_invocation_name, name.size());
}

Descriptor child_signals() {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  return Descriptor(::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
}

class Guard {
 public:
  Guard(int socket, const Deadlines& deadlines) : socket_(socket), deadlines_(deadlines) {}

  // Returns the last message to `lead`.
  GuardMessage run(const Launch& launch) {
    if (!timer_.is_open() || !children_.is_open()) return not_started();
    if (boot_time() >= deadlines_.terminate) return {Kind::stopped, 128 + SIGTERM};
    const pid_t self = ::getpid();
    command_ = ::fork();
    if (command_ < 0) return not_started();
    if (command_ == 0) become_command(socket_, launch, self);
    while (reap()) {
      if (exit_code_) begin_stop();
      wait_until(enforce_deadlines());
      receive();
    }
    return {was_stopped_ ? Kind::stopped : Kind::exited, exit_code_.value_or(1)};
  }

 private:
  using Kind = GuardMessage::Kind;

  GuardMessage not_started() const {
    const int error = errno;
    send_guard_message(socket_, {Kind::not_started, error});
    return {Kind::exited, exit_code_of_start(error)};
  }

  // Returns false once no child is left. A subreaper then has no descendant either.
  bool reap() {
    signalfd_siginfo taken{};
    while (::read(children_.get(), &taken, sizeof taken) > 0) {
    }
    for (;;) {
      int status = 0;
      const pid_t ended = ::waitpid(-1, &status, WNOHANG);
      if (ended <= 0) return ended == 0;
      if (ended == command_ && !exit_code_) {
        exit_code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
      }
    }
  }

  // The id of a reaped command may belong to another process. A new command has no group until its setsid.
  void signal_group(int number) const {
    if (!exit_code_ && ::kill(-command_, number) != 0) ::kill(command_, number);
  }

  // The command's own group comes first, because reading /proc takes time.
  void signal_all(int number) const {
    signal_group(number);
    signal_descendants(number, exit_code_ ? 0 : command_);
  }

  void begin_stop() {
    if (std::exchange(is_stopping_, true)) return;
    was_stopped_ = !exit_code_;
    if (boot_time() < deadlines_.kill) signal_all(SIGTERM);
  }

  // Returns the time of the next step.
  BootTime enforce_deadlines() {
    if (!is_stopping_) {
      if (boot_time() < deadlines_.terminate) return deadlines_.terminate;
      send_guard_message(socket_, {Kind::expired});
      begin_stop();
    }
    if (boot_time() < deadlines_.kill) return deadlines_.kill;
    signal_all(SIGKILL);
    if (boot_time() >= next_kill_) {
      next_kill_ = boot_time() + kKillPause;
      if (kills_ < kKillsUntilStuck && ++kills_ == kKillsUntilStuck) send_guard_message(socket_, {Kind::stuck});
    }
    return next_kill_ + (kills_ == kKillsUntilStuck ? std::chrono::seconds{1} : BootTime{});
  }

  // The timeout of poll would not count a suspend.
  void wait_until(BootTime time) const {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
    itimerspec timer{};
    timer.it_value.tv_sec = seconds.count();
    timer.it_value.tv_nsec = (time - seconds).count();
    ::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &timer, nullptr);
    pollfd sources[] = {{timer_.get(), POLLIN, 0}, {children_.get(), POLLIN, 0}, {socket_, POLLIN, 0}};
    ::poll(sources, std::size(sources), -1);
  }

  void receive() {
    if (socket_ < 0) return;
    GuardMessage message;
    const ssize_t size = ::recv(socket_, &message, sizeof message, MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size <= 0) {  // `lead` has died
      socket_ = -1;
      deadlines_ = {};
    } else if (message.kind == Kind::stop) {
      begin_stop();
    } else if (message.kind == Kind::renew) {
      // After a pause, another node may have held the lease between the two grants.
      if (!is_stopping_ && boot_time() < deadlines_.terminate) deadlines_ = message.deadlines;
    } else if (is_ending_signal(message.number)) {
      signal_group(message.number);
    } else if (!exit_code_) {
      ::kill(command_, message.number);
    }
  }

  int socket_;
  Deadlines deadlines_;
  Descriptor children_ = child_signals();
  Descriptor timer_{::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)};
  pid_t command_ = -1;
  std::optional<int> exit_code_;  // set once the command is reaped
  bool is_stopping_ = false, was_stopped_ = false;
  BootTime next_kill_{};
  int kills_ = 0;
};

}  // namespace

int exit_code_of_start(int error) noexcept { return error == ENOENT || error == ENOTDIR ? 127 : 126; }

void send_guard_message(int socket, const GuardMessage& message) noexcept {
  static_cast<void>(::send(socket, &message, sizeof message, MSG_DONTWAIT | MSG_NOSIGNAL));
}

void become_guard(int socket, const Launch& launch, const Deadlines& deadlines) {
  try {
    drop_input_in_background();
    ::setsid();
    rename_process("lead-guard");
    if (adopt_orphans()) send_guard_message(socket, Guard(socket, deadlines).run(launch));
  } catch (const std::exception&) {
    ::_exit(1);  // `lead` kills the command of a guard that ends without a last message
  }
  ::_exit(0);
}

}  // namespace quorumor
