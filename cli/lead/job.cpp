#include "cli/lead/job.h"

#include "cli/lead/process_tree.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <thread>

namespace quorumor {
namespace {

volatile std::sig_atomic_t job_socket = -1;
volatile std::sig_atomic_t last_ending_signal = 0;

void forward_signal(int number) {
  const int saved = errno;
  if (is_ending_signal(number) || (number == SIGHUP && job_socket < 0)) last_ending_signal = number;
  if (job_socket >= 0) send_guard_message(job_socket, {GuardMessage::Kind::signal, number});
  errno = saved;
}

int check_program(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return errno;
  if (S_ISDIR(file.st_mode)) return EISDIR;
  return ::access(path.c_str(), X_OK) == 0 ? 0 : errno;
}

void reap_children() {
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
}

}  // namespace

int find_program(const std::string& name) {
  if (name.empty() || name.find('/') != std::string::npos) return check_program(name);
  const char* const path = std::getenv("PATH");
  std::istringstream folders(std::string(path != nullptr ? path : "/bin:/usr/bin") + ":");
  int error = ENOENT;
  for (std::string folder; std::getline(folders, folder, ':');) {
    const std::string file = (folder.empty() ? "." : folder).append("/").append(name);
    const int found = check_program(file);
    if (found == 0) return 0;
    if (found == EACCES && ::access(file.c_str(), F_OK) == 0) error = found;
  }
  return error;
}

void forward_signals() noexcept {
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2, SIGWINCH}) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0 || action.sa_handler == SIG_IGN) continue;
    action.sa_handler = forward_signal;
    action.sa_flags = SA_RESTART;
    ::sigaction(number, &action, nullptr);
  }
}

int ending_signal() noexcept { return last_ending_signal; }

Job::~Job() { job_socket = -1; }

Fallible<void> Job::start(const Launch& launch, const Deadlines& deadlines) {
  int ends[2] = {-1, -1};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return fail(std::string("cannot make a socket: ") + std::strerror(errno));
  }
  socket_ = Descriptor(ends[0]);
  const Descriptor other_end(ends[1]);
  sigset_t all, before;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, &before);
  guard_ = ::fork();
  const int error = errno;
  if (guard_ == 0) {
    socket_.close();
    // A signal may have arrived since the caller looked. Past deadlines start no command.
    become_guard(other_end.get(), launch, ending_signal() == 0 ? deadlines : Deadlines{});
  }
  if (guard_ > 0) job_socket = socket_.get();
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
  if (guard_ < 0) return fail(std::string("cannot start a process: ") + std::strerror(error));
  return success();
}

void Job::renew(const Deadlines& deadlines) const noexcept {
  send_guard_message(socket_.get(), {GuardMessage::Kind::renew, 0, deadlines});
}

void Job::stop() const noexcept { send_guard_message(socket_.get(), {GuardMessage::Kind::stop}); }

Fallible<std::optional<GuardMessage>> Job::next_message(std::chrono::milliseconds patience) {
  reap_children();  // process 1 of a container gets all orphans
  pollfd source{socket_.get(), POLLIN, 0};
  if (::poll(&source, 1, static_cast<int>(patience.count())) <= 0) return std::optional<GuardMessage>();
  GuardMessage message;
  ssize_t size = ::recv(socket_.get(), &message, sizeof message, 0);
  // A guard that ends with unread messages causes one ECONNRESET, ahead of its own last messages.
  if (size < 0) size = ::recv(socket_.get(), &message, sizeof message, 0);
  const bool is_last = message.kind == GuardMessage::Kind::exited || message.kind == GuardMessage::Kind::stopped;
  if (size <= 0 || is_last) ::waitpid(guard_, nullptr, 0);
  if (size > 0) return std::optional(message);
  while (signal_descendants(SIGKILL)) {
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
    reap_children();
  }
  return fail("the process lead-guard was killed, so the command was killed too");
}

}  // namespace quorumor
