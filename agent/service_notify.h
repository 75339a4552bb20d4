// Tells the service manager (systemd, Type=notify) that the agent is ready, how it is, and that it still runs. Without
// NOTIFY_SOCKET in the environment nothing is sent. No library: the protocol is one datagram of text, sd_notify(3).
#pragma once

#include "base/time.h"
#include "pki/files/descriptor.h"

#include <optional>
#include <string>
#include <vector>

namespace quorumor {

class ServiceNotify {
 public:
  // Takes the socket and the watchdog's interval from the environment, and removes them there, so that no program that
  // the agent runs speaks in its name. Requires: no other thread runs yet.
  ServiceNotify();

  bool is_wanted() const noexcept { return socket_.is_open(); }
  // How often to call `alive`: half of the time after which the manager would restart the agent. Empty: it does not
  // watch.
  std::optional<Duration> watchdog() const noexcept { return watchdog_; }

  void ready() { send("READY=1"); }
  void alive() { send("WATCHDOG=1"); }
  void stopping() { send("STOPPING=1"); }
  // True if the manager's queue was full. The messages wait, in order, and go out with the next one.
  bool is_behind() const noexcept { return !waiting_.empty(); }
  // One line for `systemctl status`; sent only if it has changed.
  void status(const std::string& line);

 private:
  void send(const std::string& text);

  Descriptor socket_;  // connected; never blocks
  std::optional<Duration> watchdog_;
  std::string told_;
  std::vector<std::string> waiting_;  // at most one for each variable
};

}  // namespace quorumor
