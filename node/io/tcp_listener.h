// Opens the listening socket of a local service: the HTTP port, Serf's RPC or the dashboard.
#pragma once

#include "node/io/close_on_exec.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>

namespace quorumor {

// Closes `acceptor` first, so a caller can try another address after an error. `[::]` also accepts IPv4.
inline boost::system::error_code listen_on_tcp(boost::asio::ip::tcp::acceptor& acceptor,
                                               const boost::asio::ip::tcp::endpoint& at) {
  boost::system::error_code error;
  acceptor.close(error);
  acceptor.open(at.protocol(), error);
  if (error) return error;
  close_on_exec(acceptor);
  acceptor.set_option(boost::asio::socket_base::reuse_address(true), error);
  if (!error && at.address().is_v6()) acceptor.set_option(boost::asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(at, error);
  if (!error) acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
  return error;
}

}  // namespace quorumor
