#include "agent/harden.h"

#include "node/io/store/core_dumps.h"

#include <sys/prctl.h>
#include <sys/resource.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace quorumor {

void ignore_stray_signals() noexcept {
  for (const int signal : {SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGPROF, SIGIO, SIGPWR, SIGSTKFLT, SIGXCPU}) {
    std::signal(signal, SIG_IGN);
  }
  for (int signal = SIGRTMIN; signal <= SIGRTMAX; ++signal) std::signal(signal, SIG_IGN);
}

Fallible<void> harden_process(std::size_t descriptors, std::size_t optional) {
  prctl(PR_SET_NAME, "quorumor");  // one that was started through /proc/self/exe is called "exe" in process lists
  BOOST_OUTCOME_TRYV(forbid_core_dumps());
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) != 0) {
    return fail(std::string("cannot read the limit of open files: ") + std::strerror(errno));
  }
  const rlim_t wanted = std::max<rlim_t>(descriptors, std::min<rlim_t>(descriptors + optional, files.rlim_max));
  if (files.rlim_cur >= wanted) return success();
  const rlim_t had = files.rlim_cur;
  files.rlim_cur = wanted;
  if (files.rlim_max < descriptors || setrlimit(RLIMIT_NOFILE, &files) != 0) {
    return fail("the limit of open files is " + std::to_string(had) + ", but an agent needs " +
                std::to_string(descriptors) + "; raise it with ulimit -n (systemd: LimitNOFILE=)");
  }
  return success();
}

}  // namespace quorumor
