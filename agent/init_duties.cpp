#include "agent/init_duties.h"

#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <string>

namespace quorumor {

void obey_signals_as_init() noexcept {
  if (::getpid() != 1) return;
  for (const int signal : {SIGINT, SIGTERM, SIGQUIT}) std::signal(signal, [](int got) { ::_exit(128 + got); });
}

Fallible<void> OrphanReaper::start() {
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  ::pthread_sigmask(SIG_BLOCK, &child, nullptr);
  const int descriptor = ::signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK);
  if (descriptor < 0) return fail(std::string("cannot listen for SIGCHLD: ") + std::strerror(errno));
  boost::system::error_code error;
  signals_.assign(descriptor, error);
  if (error) {
    ::close(descriptor);
    return fail("cannot listen for SIGCHLD: " + error.message());
  }
  reap();
  return success();
}

void OrphanReaper::reap() {
  signals_.async_wait(boost::asio::posix::descriptor_base::wait_read, [this](boost::system::error_code error) {
    if (!error) reap();
  });
  signalfd_siginfo taken{};
  while (::read(signals_.native_handle(), &taken, sizeof taken) > 0) {
  }
  while (::waitpid(-1, nullptr, WNOHANG | __WNOTHREAD) > 0) {
  }
}

}  // namespace quorumor
