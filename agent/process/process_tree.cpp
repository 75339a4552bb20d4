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
#include <fstream>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorumor {
namespace {

struct ListedProcess {
  pid_t pid = 0, parent = 0, group = 0, session = 0;
  long long started = 0;  // clock ticks since the boot; 0 if hidden
  long long ignored = 0;  // bit N - 1 stands for signal N; all are set if hidden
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

// The entries of a folder of /proc that are ids of processes or threads.
std::vector<pid_t> ids_in_folder(const std::string& path) {
  std::vector<pid_t> out;
  DIR* const folder = ::opendir(path.c_str());
  if (folder == nullptr) return out;
  while (const dirent* const entry = ::readdir(folder)) {
    if (const auto id = parse_unsigned<unsigned>(entry->d_name)) out.push_back(static_cast<pid_t>(*id));
  }
  ::closedir(folder);
  return out;
}

// Includes hidden children. Empty if the parent is hidden, or if the kernel lacks CONFIG_PROC_CHILDREN.
std::vector<pid_t> read_children(pid_t parent) {
  const std::string threads = "/proc/" + std::to_string(parent) + "/task/";
  std::vector<pid_t> out;
  for (const pid_t thread : ids_in_folder(threads)) {
    std::ifstream file(threads + std::to_string(thread) + "/children");
    for (pid_t child = 0; file >> child;) out.push_back(child);
  }
  return out;
}

// The session is read first: a process that has left the caller's session is in none of its groups.
ListedProcess hidden_process(pid_t pid) {
  const pid_t session = ::getsid(pid);
  return {.pid = pid, .group = ::getpgid(pid), .session = session, .ignored = -1};
}

// Only those in other sessions. Each container has at most one entry for each process of the machine.
std::vector<ListedProcess> list_descendants() {
  const auto self = own_process();
  if (!self) return {};
  std::map<pid_t, std::vector<ListedProcess>> by_parent;
  for (const pid_t pid : ids_in_folder("/proc")) {
    if (const auto process = read_process(pid)) by_parent[process->parent].push_back(*process);
  }
  std::vector<ListedProcess> out;
  std::set<pid_t> seen;
  const auto add = [&](const ListedProcess& process) {
    const bool is_older = process.started != 0 && process.started < self->started;
    if (is_older || process.group <= 0 || process.session == self->session) return;
    if (seen.insert(process.pid).second) out.push_back(process);
  };
  for (std::size_t done = 0; done <= out.size(); ++done) {
    const pid_t parent = done == 0 ? self->pid : out[done - 1].pid;
    std::ranges::for_each(by_parent[parent], add);
    for (const pid_t child : read_children(parent)) {
      if (!seen.contains(child)) add(read_process(child).value_or(hidden_process(child)));
    }
  }
  return out;
}

// Signals `known` and the target of each descendant, once each. A target is an argument for kill, or 0 for none. All
// are listed first, so that a process which starts in answer to the signal does not get it too.
bool signal_targets(int number, pid_t known, const auto& target_of) {
  const std::vector<ListedProcess> descendants = list_descendants();
  std::set<pid_t> signalled;
  const auto signal_once = [&](pid_t target) {
    if (std::abs(target) > 1 && signalled.insert(target).second) ::kill(target, number);
  };
  signal_once(known);
  for (const ListedProcess& process : descendants) signal_once(target_of(process));
  return !signalled.empty();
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
