#include "node/io/udp/udp_socket.h"

#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/post.hpp>

#include <sys/socket.h>
#include <sys/uio.h>

#include <cerrno>
#include <cstring>

namespace quorumor {

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

error_code UdpSocket::open(const Endpoint& at) {
  const udp::endpoint endpoint = to_asio<udp>(at);
  error_code error;
  socket_.open(endpoint.protocol(), error);
  // IPv4 has a socket of its own; mapped addresses would make one host look like two.
  if (!error && at.family == Endpoint::Family::v6) socket_.set_option(asio::ip::v6_only{true}, error);
  if (!error) {
    close_on_exec(socket_);
    error_code refused;  // a smaller buffer is no reason not to run
    socket_.set_option(asio::socket_base::receive_buffer_size{kKernelBuffer}, refused);
    const int on = 1;
    ::setsockopt(socket_.native_handle(), SOL_SOCKET, SO_RXQ_OVFL, &on, sizeof(on));
    socket_.non_blocking(true, error);
  }
  if (!error) socket_.bind(endpoint, error);
  if (!error) {
    const udp::endpoint bound = socket_.local_endpoint(error);
    if (!error) local_ = from_asio(bound);
  }
  if (error) close();
  return error;
}

void UdpSocket::start(Receive receive) {
  receive_ = std::move(receive);
  wait();
}

void UdpSocket::wait() {
  if (!socket_.is_open()) return;
  socket_.async_wait(udp::socket::wait_read, [self = shared_from_this()](error_code error) {
    if (!self->socket_.is_open() || error == asio::error::operation_aborted) return;
    const Drained drained = error ? Drained::failed : self->drain();
    if (drained == Drained::failed) return self->wait_after_error();
    if (drained == Drained::empty) return self->wait();
    // More is waiting: behind everything else that is ready to run.
    asio::post(self->socket_.get_executor(), [self] { self->wait(); });
  });
}

void UdpSocket::wait_after_error() {
  pause_.expires_after(std::chrono::milliseconds{100});
  pause_.async_wait([self = shared_from_this()](error_code error) {
    if (!error) self->wait();
  });
}

// As receive_from, with what the kernel tells beside the datagram.
std::size_t UdpSocket::receive(udp::endpoint& from, error_code& error) {
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(std::uint32_t))> beside;
  iovec into{buffer_.data(), buffer_.size()};
  msghdr message{};
  message.msg_name = from.data();
  message.msg_namelen = static_cast<socklen_t>(from.capacity());
  message.msg_iov = &into;
  message.msg_iovlen = 1;
  message.msg_control = beside.data();
  message.msg_controllen = beside.size();
  const ssize_t size = ::recvmsg(socket_.native_handle(), &message, 0);
  if (size < 0) {
    error = error_code{errno, boost::system::system_category()};
    return 0;
  }
  from.resize(message.msg_namelen);
  const cmsghdr* const told = CMSG_FIRSTHDR(&message);
  if (told != nullptr && told->cmsg_level == SOL_SOCKET && told->cmsg_type == SO_RXQ_OVFL) {
    std::uint32_t lost = 0;
    std::memcpy(&lost, CMSG_DATA(told), sizeof(lost));
    lost_ += lost - lost_before_;
    lost_before_ = lost;
  }
  return static_cast<std::size_t>(size);
}

UdpSocket::Drained UdpSocket::drain() {
  for (std::size_t i = 0; i < kBatch; ++i) {
    if (!socket_.is_open()) return Drained::empty;
    udp::endpoint from;
    error_code error;
    const std::size_t size = receive(from, error);
    if (error) return error == asio::error::would_block ? Drained::empty : Drained::failed;
    receive_(from_asio(from), Bytes(buffer_).first(size));
  }
  return Drained::more;
}

bool UdpSocket::send(const Endpoint& to, Bytes datagram) {
  if (!socket_.is_open()) return false;
  error_code error;
  socket_.send_to(asio::buffer(datagram.data(), datagram.size()), to_asio<udp>(to), 0, error);
  return !error;
}

void UdpSocket::close() {
  error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
}

}  // namespace quorumor
