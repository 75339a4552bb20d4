// One run of a health check. No run blocks the loop, and none has a timeout of its own: its owner stops it.
#pragma once

#include "agent/health/check_address.h"

#include <boost/asio/io_context.hpp>

#include <functional>
#include <memory>

namespace quorumor {

struct CheckOutcome {
  bool has_passed = false;
  std::string reason{};  // may have any bytes of a program or a server
};

class CheckRun {
 public:
  // Called at most once, from the loop, and never after `stop`.
  using Done = std::function<void(const CheckOutcome&)>;

  virtual ~CheckRun() = default;
  // Closes the connection, or stops all of the program's processes. Call it before the loop is destroyed.
  virtual void stop() = 0;
  // True while a process of the program exists, which can be long after `stop` in a broken file system.
  virtual bool has_program() const { return false; }
};

// Passes if the program exits with 0. Its background jobs are stopped when it ends, so that they cannot pile up.
Fallible<std::shared_ptr<CheckRun>> run_check_command(boost::asio::io_context& loop, std::vector<std::string> command,
                                                      std::vector<std::string> environment, CheckRun::Done done);
// Passes if one of the server's addresses accepts a connection and, if there is a path, answers its GET with 2xx.
std::shared_ptr<CheckRun> run_check_connection(boost::asio::io_context& loop, CheckAddress address,
                                               CheckRun::Done done);

}  // namespace quorumor
