#include "agent/handlers/child_process.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

namespace quorumor {
namespace {

// How the child differs from this process: its group, signals and descriptors.
class SpawnOptions {
 public:
  SpawnOptions(int input, int output) {
    posix_spawnattr_init(&attributes);
    posix_spawn_file_actions_init(&actions);
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setpgroup(&attributes, 0);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);  // sockets and key files among them
  }
  SpawnOptions(const SpawnOptions&) = delete;
  SpawnOptions& operator=(const SpawnOptions&) = delete;
  ~SpawnOptions() {
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
  }

  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t actions;
};

// The whole input in memory, so that a program that does not read it blocks nobody.
Fallible<Descriptor> input_file(std::string_view input) {
  Descriptor file(::memfd_create("handler-input", MFD_CLOEXEC));
  while (file.get() >= 0 && !input.empty()) {
    const ssize_t written = ::write(file.get(), input.data(), input.size());
    if (written <= 0) break;
    input.remove_prefix(static_cast<std::size_t>(written));
  }
  if (file.get() < 0 || !input.empty() || ::lseek(file.get(), 0, SEEK_SET) != 0) {
    return fail(std::string("no memory for its input: ") + std::strerror(errno));
  }
  return file;
}

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (const std::string& text : texts) out.push_back(const_cast<char*>(text.c_str()));  // NOLINT: POSIX takes no const
  out.push_back(nullptr);
  return out;
}

std::vector<std::string> joined_environment(const std::vector<std::string>& own) {
  std::vector<std::string> out = own;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view name = std::string_view(*entry).substr(0, std::string_view(*entry).find('='));
    const auto is_same = [name](const std::string& e) { return std::string_view(e).substr(0, e.find('=')) == name; };
    if (std::none_of(own.begin(), own.end(), is_same)) out.emplace_back(*entry);
  }
  return out;
}

// An ignored SIGCHLD is inherited across exec. The kernel then reaps children itself, and their exit status is lost.
void keep_exit_statuses() {
  struct sigaction action {};
  if (::sigaction(SIGCHLD, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) ::signal(SIGCHLD, SIG_DFL);
}

}  // namespace

Fallible<ChildProcess> ChildProcess::start(const std::vector<std::string>& command,
                                           const std::vector<std::string>& environment, std::string_view input) {
  keep_exit_statuses();
  BOOST_OUTCOME_TRY(const Descriptor in, input_file(input));
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail(std::string("no pipe for its output: ") + std::strerror(errno));
  Descriptor from(ends[0]);
  const Descriptor to(ends[1]);
  ::fcntl(from.get(), F_SETFL, O_NONBLOCK);
  const SpawnOptions options(in.get(), to.get());
  const std::vector<std::string> variables = joined_environment(environment);
  ChildProcess out;
  const int error = ::posix_spawnp(&out.pid_, command.front().c_str(), &options.actions, &options.attributes,
                                   pointers_to(command).data(), pointers_to(variables).data());
  if (error != 0) {
    out.pid_ = -1;
    return fail(std::string("cannot start: ") + std::strerror(error));
  }
  out.output_ = std::move(from);
  out.ended_ = Descriptor(static_cast<int>(::syscall(SYS_pidfd_open, out.pid_, 0)));
  if (!out.ended_.is_open()) return fail(std::string("cannot watch it, so it was killed: ") + std::strerror(errno));
  return out;
}

ChildProcess::ChildProcess(ChildProcess&& other) noexcept
    : pid_(std::exchange(other.pid_, -1)), output_(std::move(other.output_)), ended_(std::move(other.ended_)) {}

ChildProcess& ChildProcess::operator=(ChildProcess&& other) noexcept {
  std::swap(pid_, other.pid_);
  std::swap(output_, other.output_);
  std::swap(ended_, other.ended_);
  return *this;
}

ChildProcess::~ChildProcess() {
  if (pid_ > 0) {
    kill_group();
    ::waitpid(pid_, nullptr, WNOHANG);  // never waits: a program in a broken file system may not die at all
  }
}

std::optional<int> ChildProcess::reap() noexcept {
  int status = 0;
  if (::waitpid(pid_, &status, WNOHANG) != pid_) return std::nullopt;
  pid_ = -1;
  return status;
}

Fallible<void> ChildProcess::detach_output() {
  const Descriptor pipe = std::move(output_);
  const Descriptor sink(::open("/dev/null", O_WRONLY | O_CLOEXEC));
  if (sink.get() < 0) return fail(std::string("cannot open /dev/null: ") + std::strerror(errno));
  ::fcntl(pipe.get(), F_SETFL, 0);  // blocking again
  const SpawnOptions options(pipe.get(), sink.get());
  // The shell ends at once, so `cat` is not a child that this process must reap.
  const std::vector<std::string> command{"/bin/sh", "-c", "exec 3<&0; cd /; command -p cat <&3 &"};
  pid_t shell = -1;
  const int error = ::posix_spawn(&shell, command.front().c_str(), &options.actions, &options.attributes,
                                  pointers_to(command).data(), environ);
  if (error != 0) return fail(std::string("cannot start /bin/sh: ") + std::strerror(error));
  ::waitpid(shell, nullptr, 0);
  return success();
}

void ChildProcess::kill_group() const noexcept {
  if (pid_ > 0) ::kill(-pid_, SIGKILL);
}

}  // namespace quorumor
