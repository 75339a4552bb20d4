#include "cli/lead/process_tree.h"

#include "base/text.h"
#include "pki/files/descriptor.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <vector>

namespace quorumor {
namespace {

struct ListedProcess {
  pid_t pid = 0, parent = 0, group = 0, session = 0;
};

// The line begins "PID (NAME) STATE PARENT GROUP SESSION". The name may contain any character.
std::optional<ListedProcess> read_process(const std::filesystem::path& folder) {
  if (!parse_unsigned<unsigned>(folder.filename().string())) return std::nullopt;
  const Descriptor file(::open((folder / "stat").c_str(), O_RDONLY | O_CLOEXEC));
  char buffer[256];
  const ssize_t size = file.is_open() ? ::read(file.get(), buffer, sizeof buffer) : 0;
  if (size <= 0) return std::nullopt;
  const std::string line(buffer, static_cast<std::size_t>(size));
  std::istringstream fields(line.substr(0, line.find(' ')) + line.substr(line.rfind(')') + 1));
  ListedProcess out;
  char state = 0;
  if (fields >> out.pid >> state >> out.parent >> out.group >> out.session) return out;
  return std::nullopt;
}

std::multimap<pid_t, ListedProcess> processes_by_parent() {
  std::multimap<pid_t, ListedProcess> out;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end; entry.increment(error)) {
    if (const auto process = read_process(entry->path())) out.emplace(process->parent, *process);
  }
  return out;
}

}  // namespace

Fallible<void> adopt_orphans() {
  std::error_code ignored;
  if (std::filesystem::read_symlink("/proc/self", ignored) != std::to_string(::getpid())) {
    return fail("/proc does not list this process, so the command's children could not be stopped; mount /proc");
  }
  std::signal(SIGCHLD, SIG_DFL);  // an ignored SIGCHLD is inherited, and discards exit statuses
  if (::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0) return success();
  return fail(std::string("cannot adopt the command's orphans: ") + std::strerror(errno));
}

bool signal_descendants(int number, pid_t skipped) {
  auto processes = processes_by_parent();
  const pid_t own_session = ::getsid(0);
  std::set<pid_t> groups;
  for (std::vector<pid_t> parents{::getpid()}; !parents.empty();) {
    const auto child = processes.extract(parents.back());
    if (child.empty()) {
      parents.pop_back();
    } else if (child.mapped().session != own_session && child.mapped().group > 1) {
      groups.insert(child.mapped().group);
      parents.push_back(child.mapped().pid);
    }
  }
  for (const pid_t group : groups) {
    if (group != skipped) ::kill(-group, number);
  }
  return !groups.empty();
}

}  // namespace quorumor
