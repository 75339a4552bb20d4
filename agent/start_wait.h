// Waits for what a machine may lack just after its boot: an address, an interface, a DNS answer, or free disk space.
// A running agent survives the loss of each, so a starting one must not exit. Such a passing condition is an
// *obstacle*. All other failures are left to the start itself, which reports them.
#pragma once

#include "base/backoff.h"
#include "node/io/runtime/runtime.h"

#include <boost/asio/steady_timer.hpp>

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

namespace quorumor {

using Obstacle = std::optional<std::string>;  // one line for the operator; empty: there is none

// Blocks while it resolves names.
Obstacle find_network_obstacle(const RuntimeOptions& options);
Obstacle find_disk_obstacle(const std::filesystem::path& directory);

class StartWait {
 public:
  // Repeats `look` on a detached thread, so that a silent DNS server delays no other pool and no shutdown. Calls
  // `on_change` on the loop for each new obstacle, and finally with none. That call may destroy this object.
  StartWait(boost::asio::io_context& loop, std::string first, std::function<Obstacle()> look,
            std::function<void(const Obstacle&)> on_change);

  const std::string& obstacle() const noexcept { return obstacle_; }
  // Continues the wait after `on_change` was called with no obstacle, because the caller has met one.
  void continue_with(const std::string& found);

 private:
  static constexpr Backoff::Range kPauses{100ms, 2s};

  static constexpr Duration kResultPoll = 50ms;

  void after(Duration pause, void (StartWait::*step)());
  void begin_look();
  void take_result();

  std::string obstacle_;
  std::function<Obstacle()> look_;
  std::function<void(const Obstacle&)> on_change_;
  Backoff backoff_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
  std::future<Obstacle> result_;
};

// Opens a TCP port that a node can run without, as soon as the machine has the port's address.
class PortOpener {
 public:
  struct Port {
    std::string option, address;  // the option's name for messages, and its HOST:PORT
    std::function<Fallible<void>(const std::string& address)> listen;
    std::function<void(const std::string& line)> warn;
    std::function<void()> on_opened_late;
  };

  // Blocks while it resolves a name. If the address exists, returns the result of `listen`. Otherwise it succeeds and
  // waits. Every later failure, such as a busy port, only prolongs that wait, because the node runs by then.
  Fallible<void> open(boost::asio::io_context& loop, Port port);
  void cancel() { wait_.reset(); }

 private:
  void warn_of(const std::string& obstacle) const;
  void listen_late(const Endpoint& at);

  Port port_;
  std::unique_ptr<StartWait> wait_;
};

}  // namespace quorumor
