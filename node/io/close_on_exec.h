// Keeps a socket from the programs that this process starts. Else such a program would hold the node's port after the
// node has ended: the next start would fail, and peers would connect to nobody. Asio opens sockets without
// SOCK_CLOEXEC. (A program that another thread starts between `open` and this call still gets the socket.)
#pragma once

#include <fcntl.h>

namespace quorumor {

// `socket`: open, of Asio.
template <class Socket>
void close_on_exec(Socket& socket) noexcept {
  ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
}

}  // namespace quorumor
