// A node's UDP sockets, one for each --bind, and the choice of the socket that a datagram leaves by.
//
//  * An answer leaves by the socket at which the question came. Why: the asker takes an address for proven only if the
//    answer comes from it.
//  * Any other datagram leaves by the advertised socket whose address the system's routes prefer for that receiver.
//    Why: the answer goes to the source address, which must not lie in a network that has failed.
//  * If the routes prefer no such address, the first socket of that IP version is used.
//
// Cost: the system is asked for each datagram, but only if several sockets of its IP version are advertised.
#pragma once

#include "node/io/udp/udp_socket.h"

#include <optional>
#include <vector>

namespace quorumor {

class UdpSockets {
 public:
  UdpSockets() = default;
  UdpSockets(const UdpSockets&) = delete;
  UdpSockets& operator=(const UdpSockets&) = delete;

  // Starts an open socket. `is_advertised`: other members know this node by the socket's own address.
  void add(std::shared_ptr<UdpSocket> socket, bool is_advertised, UdpSocket::Receive receive);
  // Closes the socket at this address. Returns the number of datagrams that the kernel had dropped for it.
  std::uint64_t remove(const Endpoint& at);
  // False: dropped.
  bool send(const Endpoint& to, Bytes datagram);
  const std::vector<std::shared_ptr<UdpSocket>>& all() const noexcept { return all_; }

 private:
  struct Arrival {
    Endpoint from;
    UdpSocket* at;
  };
  UdpSocket* choose(const Endpoint& to) const;

  std::vector<std::shared_ptr<UdpSocket>> all_;
  std::vector<UdpSocket*> advertised_;
  // Of the datagram that is being received. Shared, because `receive` may destroy this object.
  std::shared_ptr<std::optional<Arrival>> arrival_ = std::make_shared<std::optional<Arrival>>();
};

}  // namespace quorumor
