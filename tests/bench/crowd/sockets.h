// One UDP socket and one TLS listener for all players' addresses. Both are bound to the loopback interface. A silent
// player's connections are held open and never answered, which the agent cannot tell from a lost machine.
#pragma once

#include "base/failure.h"
#include "bench/crowd/crowd.h"

#include <functional>
#include <memory>

namespace quorumor::crowd {

class Sockets {
 public:
  using Receive = std::function<void(const Endpoint& from, const Endpoint& to, Bytes datagram)>;

  static Fallible<std::unique_ptr<Sockets>> open(Crowd& crowd, std::uint16_t port);
  virtual ~Sockets() = default;

  virtual void send(const Endpoint& from, const Endpoint& to, Bytes datagram) = 0;
  // Serves streams and passes on datagrams for this long.
  virtual void run_for(Duration time, const Receive& receive) = 0;
};

}  // namespace quorumor::crowd
