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

// The first two block while they resolve names. `address` is the HOST:PORT of a TCP port, or empty for none.
Obstacle find_network_obstacle(const RuntimeOptions& options);
Obstacle find_port_obstacle(const std::string& option, const std::string& address);
Obstacle find_disk_obstacle(const std::filesystem::path& directory);

class StartWait {
 public:
  // Repeats `look` on a detached thread, so that a silent DNS server delays no other pool and no shutdown. Calls
  // `on_change` on the loop for each new obstacle, and finally with none. That call may destroy this object.
  StartWait(boost::asio::io_context& loop, std::string first, std::function<Obstacle()> look,
            std::function<void(const Obstacle&)> on_change);

  const std::string& obstacle() const noexcept { return obstacle_; }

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

}  // namespace quorumor
