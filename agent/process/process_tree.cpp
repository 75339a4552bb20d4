#include "agent/process/process_tree.h"

#include "base/text.h"
#include "pki/files/descriptor.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <cstring>

namespace quorumor {
namespace {

constexpr std::size_t kSignalTargetsMax = 4096;
constexpr int kAncestorsMax = 4096;  // a reused id can close a cycle

struct ListedProcess {
  pid_t pid = 0, parent = 0, group = 0, session = 0;
  long long started = 0;  // clock ticks since the boot
  long long ignored = 0;  // bit N - 1 stands for signal N
};

// The line begins "PID (NAME) STATE", and numbers follow. The name may contain any character. The id 0 stands for this
// process.
std::optional<ListedProcess> read_process(pid_t pid) {
  char path[32] = "/proc/", line[1024] = {};
  if (pid != 0) std::to_chars(std::strchr(path, '\0'), std::end(path), pid);
  std::string_view(pid != 0 ? "/stat" : "self/stat").copy(std::strchr(path, '\0'), sizeof "self/stat");
  const Descriptor file(::open(path, O_RDONLY | O_CLOEXEC));
  char* next = ::read(file.get(), line, sizeof line - 1) > 0 ? std::strrchr(line, ')') : nullptr;
  if (next == nullptr) return std::nullopt;
  next += std::strlen(") S");
  std::array<long long, 30> numbers{};  // fields 4 to 33 of proc(5)
  for (long long& number : numbers) number = std::strtoll(next, &next, 10);
  const auto id = [](long long number) { return static_cast<pid_t>(number); };
  return ListedProcess{
      id(std::strtoll(line, nullptr, 10)), id(numbers[0]), id(numbers[1]), id(numbers[2]), numbers[18], numbers.back()};
}

std::optional<ListedProcess> own_process() {
  const auto self = read_process(0);
  return self && self->pid == ::getpid() ? self : std::nullopt;
}

bool is_descendant(std::optional<ListedProcess> process, const ListedProcess& self) {
  for (int steps = 0; process && steps < kAncestorsMax; ++steps, process = read_process(process->parent)) {
    if (process->started < self.started || process->session == self.session) break;
    if (process->parent == self.pid) return true;
  }
  return false;
}

// Signals `known` and the target of each descendant, once each. A target is an argument for kill, or 0 for none. All
// are listed first, so that a process which starts in answer to the signal does not get it too.
bool signal_targets(int number, pid_t known, const auto& target_of) {
  std::array<pid_t, kSignalTargetsMax> targets{known};
  auto end = targets.begin() + (known != 0 ? 1 : 0);
  const auto self = own_process();
  const Descriptor folder(::open("/proc", O_RDONLY | O_CLOEXEC));
  alignas(dirent64) char entries[8192];
  for (ssize_t size = 0; self && (size = ::getdents64(folder.get(), entries, sizeof entries)) > 0;) {
    for (ssize_t at = 0; at < size && end != targets.end();) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      at += entry->d_reclen;
      const auto pid = parse_unsigned<unsigned>(entry->d_name);
      const auto process = pid ? read_process(static_cast<pid_t>(*pid)) : std::nullopt;
      const pid_t target = is_descendant(process, *self) ? target_of(*process) : 0;
      if (std::abs(target) > 1 && std::find(targets.begin(), end, target) == end) *end++ = target;
    }
  }
  std::for_each(targets.begin(), end, [number](pid_t target) { ::kill(target, number); });
  return end != targets.begin();
}

}  // namespace

bool adopt_orphans() noexcept {
  std::signal(SIGCHLD, SIG_DFL);  // an ignored SIGCHLD is inherited, and discards exit statuses
  return ::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0 && own_process();
}

bool signal_descendants(int number, pid_t known) noexcept {
  return signal_targets(number, -known, [](const ListedProcess& process) { return -process.group; });
}

void terminate_descendants_that_ignore(int ignored) noexcept {
  signal_targets(SIGTERM, 0, [ignored](const ListedProcess& process) {
    return ((process.ignored >> (ignored - 1)) & 1) != 0 ? process.pid : 0;
  });
}

void reap_children() noexcept {
  while (::waitpid(-1, nullptr, WNOHANG) > 0) {
  }
}

}  // namespace quorumor
