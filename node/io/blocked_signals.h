// While it lives, the calling thread gets no signals; and the threads that it starts meanwhile never get any. Signals
// are for the program's own threads.
#pragma once

#include <pthread.h>
#include <signal.h>

namespace quorumor {

class BlockedSignals {
 public:
  BlockedSignals() noexcept {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before_);
  }
  ~BlockedSignals() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;

 private:
  sigset_t before_;
};

}  // namespace quorumor
