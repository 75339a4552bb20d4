#include "agent/process/guard_start.h"

#include "node/io/blocked_signals.h"
#include "pki/files/descriptor.h"

#include <fcntl.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

namespace quorumor {
namespace {

// The positions of a guard's arguments. Those between the mark and the command are decimal numbers.
namespace guard_argument {
enum : int { mark = 1, socket, file, is_attached, keeps_background_jobs, terminate, kill, command };
}  // namespace guard_argument

constexpr const char* kGuardMark = "--as-guard";
// The descriptors of a guard that is not attached.
constexpr int kGuardSocket = STDERR_FILENO + 1, kGuardFile = kGuardSocket + 1;
static_assert(kProgramErrors == kGuardFile + 1);

constinit int own_program_file = -1;

const char* guard_name(const GuardPlan& plan) { return plan.is_attached ? "lead-guard" : "child-guard"; }

std::vector<char*> argument_vector(std::vector<std::string>& words) {
  std::vector<char*> out(words.size() + 1);
  std::ranges::transform(words, out.begin(), [](std::string& word) { return word.data(); });
  return out;
}

int open_own_program() {
  constexpr int kLowest = 10;  // a shell gives the lower numbers to its user
  // Without AT_BASE the program was started as `ld.so PROGRAM`, and /proc names the loader.
  Descriptor file(::getauxval(AT_BASE) != 0 ? ::open("/proc/self/exe", O_PATH | O_CLOEXEC) : -1);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): getauxval returns addresses as integers
  const auto* const path = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (!file.is_open() && path != nullptr) file = Descriptor(::open(path, O_PATH | O_CLOEXEC));
  return file.is_open() ? ::fcntl(file.get(), F_DUPFD_CLOEXEC, kLowest) : -1;
}

// The program has no controlling terminal, so job control would not keep it from reading the shell's input.
void drop_input_in_background() {
  const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
  if (foreground < 0 || foreground == ::getpgrp()) return;
  const Descriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  if (nothing.is_open()) ::dup2(nothing.get(), STDIN_FILENO);
}

// Keeps only these descriptors and standard error. The owner's sockets, locks and key files are closed.
bool keep_own_descriptors(int input, int output, int errors, int socket) {
  // An owner that was started without its standard descriptors has other things at those numbers.
  for (int* const own : {&input, &output, &errors, &socket}) {
    if (*own <= kProgramErrors) *own = ::fcntl(*own, F_DUPFD, kProgramErrors + 1);
    if (*own < 0) return false;
  }
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  if (::fcntl(STDERR_FILENO, F_GETFD) != 0) ::dup2(errors, STDERR_FILENO);
  ::dup2(socket, kGuardSocket);
  ::dup2(own_program_file, kGuardFile);
  ::dup2(errors, kProgramErrors);
  ::closefrom(kProgramErrors + 1);
  return true;
}

struct GuardExec {
  const GuardPlan& plan;
  char* const* arguments;
  char* const* environment;
  int input, output, errors;
  int socket, file;  // their numbers in the guard
};

// Runs in the owner's memory, so it only makes system calls, and needs a stack frame of its own.
[[noreturn, gnu::noinline]] void execute_guard(const GuardExec& exec) noexcept {
  if (exec.plan.is_attached) drop_input_in_background();
  ::setsid();
  if (!exec.plan.is_attached && !keep_own_descriptors(exec.input, exec.output, exec.errors, exec.plan.socket)) {
    end_guard(exec.plan.socket, {.start_error = errno});
  }
  ::fcntl(exec.socket, F_SETFD, 0);
  ::fcntl(exec.file, F_SETFD, 0);  // an emulator under binfmt_misc opens it after the exec
  ::fexecve(exec.file, exec.arguments, exec.environment);
  end_guard(exec.socket, {.start_error = errno});
}

// posix_spawn cannot execute a descriptor. Requires: all signals are blocked, so that no handler runs in the child.
pid_t vfork_guard(const GuardExec& exec) noexcept {
  const pid_t guard = ::vfork();        // NOLINT(clang-analyzer-security.insecureAPI.vfork)
  if (guard == 0) execute_guard(exec);  // NOLINT(clang-analyzer-unix.Vfork)
  return guard;
}

// So that the guard survives `killall -9 quorumor`, and a `pkill -9 -f` for its command.
void rename_process(const char* name, char** arguments) {
  ::prctl(PR_SET_NAME, name);
  for (char** word = arguments + 1; *word != nullptr; ++word) std::memset(*word, 0, std::strlen(*word));
}

bool is_packet_socket(int socket) {
  int type = 0;
  socklen_t size = sizeof type;
  return ::getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_SEQPACKET;
}

// Returns only if the arguments do not come from `start_guard`.
void become_guard_if_asked(int count, char** arguments) {
  if (count <= guard_argument::command || std::string_view(arguments[guard_argument::mark]) != kGuardMark) return;
  const auto number = [arguments](int position) { return std::strtoll(arguments[position], nullptr, 10); };
  std::vector<std::string> words(arguments + guard_argument::command, arguments + count);
  const std::vector<char*> command = argument_vector(words);
  const GuardPlan plan{.command = command.data(),
                       .deadlines = {BootTime(number(guard_argument::terminate)),
                                     BootTime(number(guard_argument::kill))},
                       .keeps_background_jobs = number(guard_argument::keeps_background_jobs) != 0,
                       .is_attached = number(guard_argument::is_attached) != 0,
                       .socket = static_cast<int>(number(guard_argument::socket))};
  if (!is_packet_socket(plan.socket)) return;
  ::prctl(PR_SET_DUMPABLE, 0);  // the program must not trace its guard, or take its socket
  ::fcntl(plan.socket, F_SETFD, FD_CLOEXEC);
  ::close(static_cast<int>(number(guard_argument::file)));
  rename_process(guard_name(plan), arguments);
  become_guard(plan);
}

// glibc passes the arguments of `main`. 101 is the earliest priority that a program may use.
[[gnu::constructor(101)]] void prepare_guards(int count, char** arguments, char** /*environment*/) {
  become_guard_if_asked(count, arguments);
  own_program_file = open_own_program();
}

}  // namespace

pid_t start_guard(const GuardPlan& plan, char* const* environment, int input, int output, int errors) {
  if (own_program_file < 0) {
    errno = ENOEXEC;
    return -1;
  }
  const int socket = plan.is_attached ? plan.socket : kGuardSocket;
  const int file = plan.is_attached ? own_program_file : kGuardFile;
  std::vector<std::string> words{guard_name(plan),
                                 kGuardMark,
                                 std::to_string(socket),
                                 std::to_string(file),
                                 plan.is_attached ? "1" : "0",
                                 plan.keeps_background_jobs ? "1" : "0",
                                 std::to_string(plan.deadlines.terminate.count()),
                                 std::to_string(plan.deadlines.kill.count())};
  for (char* const* word = plan.command; *word != nullptr; ++word) words.emplace_back(*word);
  const std::vector<char*> arguments = argument_vector(words);
  const BlockedSignals blocked;
  return vfork_guard({plan, arguments.data(), environment, input, output, errors, socket, file});
}

}  // namespace quorumor
