// Starts a thread that gets no signals, or says why the system refuses one.
#pragma once

#include "base/failure.h"
#include "node/io/blocked_signals.h"

#include <system_error>
#include <thread>

namespace quorumor {

template <class Work>
Fallible<std::thread> start_thread(Work work, BlockedSignals::Except except = BlockedSignals::Except::none) {
  const BlockedSignals blocked(except);
  try {
    return std::thread(std::move(work));
  } catch (const std::system_error& error) {
    return fail("cannot start a thread: " + error.code().message() +
                (error.code() == std::errc::resource_unavailable_try_again
                     ? "; raise the limit on processes or memory (ulimit -u, TasksMax=, or the container's)"
                     : "; let the system call filter allow clone3, or answer it with ENOSYS"));
  }
}

}  // namespace quorumor
