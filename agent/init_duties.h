// What the agent must do as process 1 of a container, where no init runs.
#pragma once

#include "base/failure.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

namespace quorumor {

// The kernel drops a signal to process 1 unless it has a handler. This lets SIGTERM, SIGINT and SIGQUIT end a start
// that blocks, with the exit code 128 + the signal. Does nothing in any other process.
void obey_signals_as_init() noexcept;

// Reaps the children that the agent did not start: orphans, which the kernel gives to the main thread of process 1, and
// jobs of an entry-point script. The statuses of handlers and checks come from their guards, so none is lost.
class OrphanReaper {
 public:
  explicit OrphanReaper(boost::asio::io_context& loop) : signals_(loop) {}

  // Requires: called on the main thread, which runs the loop, before another thread exists.
  Fallible<void> start();

 private:
  void reap();

  boost::asio::posix::stream_descriptor signals_;  // a signalfd: a handler of SIGCHLD would interrupt system calls
};

}  // namespace quorumor
