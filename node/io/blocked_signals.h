// While it lives, the calling thread gets no signals; and the threads that it starts meanwhile never get any. Signals
// are for the program's own threads.
#pragma once

#include <pthread.h>
#include <signal.h>

#include <initializer_list>

namespace quorumor {

class BlockedSignals {
 public:
  // A fault whose signal is blocked ends the process without its crash handler, so a library's threads keep those.
  enum class Except { none, faults };

  explicit BlockedSignals(Except except = Except::none) noexcept {
    sigset_t all;
    sigfillset(&all);
    if (except == Except::faults) {
      for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT}) sigdelset(&all, fault);
    }
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_;
};

}  // namespace quorumor
