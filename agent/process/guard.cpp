#include "agent/process/guard.h"

#include "agent/process/process_tree.h"
#include "pki/files/descriptor.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <limits>
#include <string_view>
#include <utility>

namespace quorumor {
namespace {

constexpr std::chrono::milliseconds kKillPause{20};
constexpr std::chrono::seconds kStuckAfter{2};

void tell_owner(int socket, const ChildState& state) {
  static_cast<void>(::send(socket, &state, sizeof state, MSG_DONTWAIT | MSG_NOSIGNAL));
}

// With `keeps_ignored`, signals that the owner's caller ignores stay ignored, as with nohup.
void restore_signals(bool keeps_ignored) {
  for (int number = 1; number < NSIG; ++number) {
    struct sigaction action {};
    const bool stays = keeps_ignored && ::sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
    if (!stays || number == SIGPIPE || number == SIGXFSZ) std::signal(number, SIG_DFL);  // main ignores these two
  }
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

[[noreturn]] void become_program(const GuardPlan& plan, pid_t guard) {
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != guard) ::_exit(1);
  if (!plan.is_attached) {
    ::dup2(kProgramErrors, STDERR_FILENO);
    ::close(kProgramErrors);
  }
  restore_signals(plan.is_attached);
  ::execvp(plan.command[0], plan.command);
  const int error = errno;
  tell_owner(plan.socket, {.start_error = error});
  ::_exit(exit_code_of_start(error));
}

Descriptor child_signals() {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  return Descriptor(::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
}

class Guard {
 public:
  explicit Guard(const GuardPlan& plan) : plan_(plan), deadlines_(plan.deadlines) {}

  ChildState run() {
    if (boot_time() >= deadlines_.terminate) return {.status = SIGTERM, .has_expired = true, .was_stopped = true};
    const pid_t self = ::getpid();
    program_ = group_ = timer_.is_open() && children_.is_open() ? ::fork() : -1;
    if (program_ < 0) return {.start_error = errno};
    if (program_ == 0) become_program(plan_, self);
    for (ChildState told; reap();) {
      if (state_.status && plan_.keeps_background_jobs && (!is_stopping_ || state_.is_stuck)) break;
      if (state_.status && !is_stopping_ && !std::exchange(state_.has_leftovers, true)) {
        if (ending_signal_ == 0) begin_stop();
        if (!std::exchange(has_sent_sigterm_, true)) terminate_descendants_that_ignore(ending_signal_);
      }
      if (state_.status && !has_group()) group_ = 0;  // its id may be reused
      const BootTime next = enforce_deadlines();
      if (std::exchange(told, state_) != state_) tell_owner(plan_.socket, state_);
      wait_until(next);
      receive();
    }
    constexpr std::string_view kLine = "quorumor: killed a running program, because the process that ran it has died\n";
    if (has_killed_for_owner_) static_cast<void>(!::write(STDERR_FILENO, kLine.data(), kLine.size()));
    return state_;
  }

 private:
  // Returns false once no child is left. A subreaper then has no descendant either.
  bool reap() {
    signalfd_siginfo taken{};
    while (::read(children_.get(), &taken, sizeof taken) > 0) {
    }
    for (;;) {
      int status = 0;
      const pid_t ended = ::waitpid(-1, &status, WNOHANG);
      if (ended <= 0) return ended == 0;
      if (ended == program_ && !state_.status) state_.status = status;
    }
  }

  bool has_group() const { return group_ != 0 && (::kill(-group_, 0) == 0 || errno == EPERM); }

  // The program's own group is known even if /proc is missing or hides it. A new program has no group until its setsid.
  void signal_all(int number) const {
    const pid_t group = has_group() ? group_ : 0;
    if (group == 0 && !state_.status) return static_cast<void>(::kill(program_, number));
    if (group != 0 && number == SIGKILL) ::kill(-group, number);  // first, because reading /proc takes time
    signal_descendants(number, group);
  }

  void begin_stop() {
    if (std::exchange(is_stopping_, true)) return;
    state_.was_stopped = !state_.status;
    if (!std::exchange(has_sent_sigterm_, true) && boot_time() < deadlines_.kill) signal_all(SIGTERM);
  }

  // Returns the time of the next step.
  BootTime enforce_deadlines() {
    if (!is_stopping_) {
      if (boot_time() < deadlines_.terminate) return deadlines_.terminate;
      state_.has_expired = true;
      begin_stop();
    }
    if (boot_time() < deadlines_.kill) return deadlines_.kill;
    if (!std::exchange(state_.was_killed, true)) killed_at_ = boot_time();
    state_.is_stuck = boot_time() >= killed_at_ + kStuckAfter;
    signal_all(SIGKILL);
    return boot_time() + (state_.is_stuck ? kStuckAfter : kKillPause);
  }

  // The timeout of poll would not count a suspend.
  void wait_until(BootTime time) const {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
    itimerspec timer{};
    timer.it_value.tv_sec =
        static_cast<time_t>(std::min<std::int64_t>(seconds.count(), std::numeric_limits<time_t>::max()));
    timer.it_value.tv_nsec = static_cast<long>((time - seconds).count());
    ::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &timer, nullptr);
    pollfd sources[] = {{timer_.get(), POLLIN, 0}, {children_.get(), POLLIN, 0}, {plan_.socket, POLLIN, 0}};
    ::poll(sources, std::size(sources), -1);
  }

  void receive() {
    if (plan_.socket < 0) return;
    GuardRequest request;
    const ssize_t size = ::recv(plan_.socket, &request, sizeof request, MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size <= 0) {
      plan_.socket = -1;
      has_killed_for_owner_ = !state_.was_killed;
      deadlines_ = {BootTime{}, BootTime{}};
    } else if (request.kind == GuardRequest::Kind::stop) {
      deadlines_.kill = std::min(deadlines_.kill, request.deadlines.kill);
      begin_stop();
    } else if (request.kind == GuardRequest::Kind::renew) {
      // After a pause, another node may have held the lease between the two grants.
      if (!is_stopping_ && boot_time() < deadlines_.terminate) deadlines_ = request.deadlines;
    } else if (is_ending_signal(request.number)) {
      ending_signal_ = request.number;
      if (request.number != SIGTERM || !is_stopping_) signal_all(request.number);
      has_sent_sigterm_ = has_sent_sigterm_ || request.number == SIGTERM;
    } else if (!state_.status) {
      ::kill(program_, request.number);
    }
  }

  GuardPlan plan_;
  Deadlines deadlines_;
  Descriptor children_ = child_signals();
  Descriptor timer_{::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)};
  pid_t program_ = -1, group_ = 0;
  ChildState state_;
  bool is_stopping_ = false, has_sent_sigterm_ = false, has_killed_for_owner_ = false;
  int ending_signal_ = 0;  // the last one that was forwarded
  BootTime killed_at_{};
};

}  // namespace

int exit_code_of_start(int error) noexcept { return error == ENOENT || error == ENOTDIR ? 127 : 126; }

void become_guard(const GuardPlan& plan) noexcept {
  adopt_orphans();  // without /proc, signals reach only the program's own group
  end_guard(plan.socket, Guard(plan).run());
}

void end_guard(int socket, ChildState last) noexcept {
  if (!last.status) last.status = W_EXITCODE(exit_code_of_start(last.start_error), 0);
  last.has_ended = true;
  tell_owner(socket, last);
  ::_exit(0);
}

}  // namespace quorumor
