// The addresses that a node listens on and advertises: UDP and TCP on one port for each --bind, IPv4 and IPv6
// separately. A failure has the code `unavailable` if an address, an interface or a DNS answer may yet come.
#pragma once

#include "node/io/address_problem.h"
#include "node/io/udp/udp_socket.h"

#include <boost/asio/ip/tcp.hpp>
#include <optional>
#include <span>
#include <vector>

namespace quorumor {

struct Binding {
  std::shared_ptr<UdpSocket> udp;
  boost::asio::ip::tcp::acceptor acceptor;
  Endpoint at;               // port 0 resolved
  std::string interface {};  // the --bind, if it is INTERFACE:PORT
};

// Each address is HOST:PORT or INTERFACE:PORT. A later [::] is left out if the kernel has no IPv6. On error nothing
// stays bound, and the message names the address.
Fallible<std::vector<Binding>> bind_all(boost::asio::io_context& loop, const std::vector<std::string>& bind);
// The same for a machine with several links, of which one is enough. If an address other than loopback can be bound,
// the interfaces and numeric addresses that are unavailable go to `missing` instead of causing an error.
Fallible<std::vector<Binding>> bind_available(boost::asio::io_context& loop, const std::vector<std::string>& bind,
                                              std::vector<std::string>& missing);
Fallible<Binding> bind_endpoint(boost::asio::io_context& loop, const Endpoint& where);
// The advertised endpoints: `advertise` (port 0 there means the bound port), else the bound addresses. A wildcard
// stands for the address that own_address finds. Ensures: 1 to kBindingsMax endpoints, each usable.
Fallible<std::vector<Endpoint>> choose_advertised(const std::optional<std::string>& advertise,
                                                  const std::vector<Endpoint>& bound,
                                                  std::span<const Endpoint> seeds = {});
// The same without `advertise`. `current`: the endpoints that are advertised so far.
Fallible<std::vector<Endpoint>> find_advertised(const std::vector<Endpoint>& bound, std::span<const Endpoint> seeds,
                                                std::span<const Endpoint> current = {});

}  // namespace quorumor
