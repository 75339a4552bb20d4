// Tells the service manager (systemd, Type=notify) that the agent is ready, how it is, and that it still runs. Without
// NOTIFY_SOCKET in the environment nothing is sent. No library: the protocol is one datagram of text, sd_notify(3).
#pragma once

#include "base/time.h"
#include "pki/files/descriptor.h"

#include <optional>
#include <string>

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

  void ready() const { send("READY=1"); }
  void alive() const { send("WATCHDOG=1"); }
  void stopping() const { send("STOPPING=1"); }
  // One line for `systemctl status`; sent only if it has changed.
  void status(const std::string& line);

 private:
  void send(const std::string& text) const;

  Descriptor socket_;  // connected; never blocks
  std::optional<Duration> watchdog_;
  std::string told_;
};

}  // namespace quorumor
