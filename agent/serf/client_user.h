// Finds the Unix user of a TCP client on this machine. TCP has no SO_PEERCRED, so the kernel is asked for the owner of
// the client's socket (sock_diag(7)).
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <sys/types.h>

#include <optional>

namespace quorumor::serf {

// Empty if the user is not certain: the client is in another network namespace or has closed its socket, the kernel
// lacks sock_diag, or this process's user namespace does not map the user. Never blocks.
std::optional<uid_t> find_client_user(const boost::asio::ip::tcp::socket& accepted);

}  // namespace quorumor::serf
