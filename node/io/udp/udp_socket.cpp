#include "node/io/udp/udp_socket.h"

#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"
#include "node/io/udp/own_addresses.h"

#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/post.hpp>

#include <linux/errqueue.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <span>
#include <utility>

namespace quorumor {

namespace asio = boost::asio;
using asio::ip::udp;
using boost::system::error_code;

namespace {

template <class Value>
bool read_control(const cmsghdr& told, int level, int type, Value& out) {
  if (told.cmsg_level != level || told.cmsg_type != type) return false;
  std::memcpy(&out, CMSG_DATA(&told), sizeof(out));
  return true;
}

template <class Value>
void write_control(msghdr& message, int level, int type, const Value& value) {
  cmsghdr& header = *static_cast<cmsghdr*>(message.msg_control);
  header.cmsg_len = CMSG_LEN(sizeof(value));
  header.cmsg_level = level;
  header.cmsg_type = type;
  // clang takes CMSG_DATA for an array of no bytes.
  std::memcpy(static_cast<char*>(message.msg_control) + CMSG_LEN(0), &value, sizeof(value));
  message.msg_controllen = CMSG_SPACE(sizeof(value));
}

msghdr receiving_header(udp::endpoint& address, iovec& into, std::span<char> control) {
  msghdr message{};
  message.msg_name = address.data();
  message.msg_namelen = static_cast<socklen_t>(address.capacity());
  message.msg_iov = &into;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  return message;
}

// The errors into which Linux translates ICMP messages.
bool is_from_icmp(int error) {
  constexpr std::array kErrors{ECONNREFUSED, EHOSTUNREACH, ENETUNREACH, EHOSTDOWN,  ENONET,
                               EMSGSIZE,     EPROTO,       ENOPROTOOPT, EOPNOTSUPP, EACCES};
  return std::ranges::count(kErrors, error) != 0;
}

}  // namespace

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
    if (is_wildcard(at)) {
      const bool is_v4 = at.family == Endpoint::Family::v4;
      ::setsockopt(socket_.native_handle(), is_v4 ? IPPROTO_IP : IPPROTO_IPV6, is_v4 ? IP_PKTINFO : IPV6_RECVPKTINFO,
                   &on, sizeof(on));
      if (!is_v4) prefer_stable_source(socket_.native_handle());  // the address that this node advertises
    }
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

void UdpSocket::watch_refusals(Refused refused) {
  const int on = 1;
  const bool is_v4 = local_.family == Endpoint::Family::v4;
  const int level = is_v4 ? IPPROTO_IP : IPPROTO_IPV6;
  if (::setsockopt(socket_.native_handle(), level, is_v4 ? IP_RECVERR : IPV6_RECVERR, &on, sizeof(on)) == 0) {
    refused_ = std::move(refused);
  }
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
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(std::uint32_t)) + CMSG_SPACE(sizeof(in6_pktinfo))> beside;
  iovec into{buffer_.data(), buffer_.size()};
  msghdr message = receiving_header(from, into, beside);
  const ssize_t size = ::recvmsg(socket_.native_handle(), &message, 0);
  if (size < 0) {
    error = error_code{errno, boost::system::system_category()};
    return 0;
  }
  from.resize(message.msg_namelen);
  asked_at_ = local_;
  for (cmsghdr* told = CMSG_FIRSTHDR(&message); told != nullptr; told = CMSG_NXTHDR(&message, told)) {
    if (std::uint32_t lost = 0; read_control(*told, SOL_SOCKET, SO_RXQ_OVFL, lost)) {
      lost_ += lost - std::exchange(lost_before_, lost);
    } else if (in_pktinfo v4{}; read_control(*told, IPPROTO_IP, IP_PKTINFO, v4)) {
      std::memcpy(asked_at_.address.data(), &v4.ipi_spec_dst, sizeof(v4.ipi_spec_dst));
    } else if (in6_pktinfo v6{}; read_control(*told, IPPROTO_IPV6, IPV6_PKTINFO, v6)) {
      std::memcpy(asked_at_.address.data(), &v6.ipi6_addr, sizeof(v6.ipi6_addr));
    }
  }
  return static_cast<std::size_t>(size);
}

// Reads at most kBatch errors. False if there was none.
bool UdpSocket::drain_errors() {
  may_have_errors_ = false;
  std::size_t count = 0;
  for (; refused_ && socket_.is_open() && count < kBatch; ++count) {
    constexpr std::size_t kErrorSize = sizeof(sock_extended_err) + sizeof(sockaddr_in6);
    alignas(cmsghdr) std::array<char, CMSG_SPACE(kErrorSize) + CMSG_SPACE(sizeof(in6_pktinfo))> control{};
    udp::endpoint to;
    iovec into{buffer_.data(), buffer_.size()};
    msghdr message = receiving_header(to, into, control);
    const ssize_t size = ::recvmsg(socket_.native_handle(), &message, MSG_ERRQUEUE);
    if (size < 0) break;
    sock_extended_err error{};
    udp::endpoint reporter;
    for (cmsghdr* told = CMSG_FIRSTHDR(&message); told != nullptr; told = CMSG_NXTHDR(&message, told)) {
      if (!read_control(*told, IPPROTO_IP, IP_RECVERR, error) &&
          !read_control(*told, IPPROTO_IPV6, IPV6_RECVERR, error))
        continue;
      const std::size_t length = std::min(told->cmsg_len - CMSG_LEN(sizeof(error)), reporter.capacity());
      std::memcpy(reporter.data(), CMSG_DATA(told) + sizeof(error), length);  // SO_EE_OFFENDER
    }
    const bool is_icmp = error.ee_origin == SO_EE_ORIGIN_ICMP || error.ee_origin == SO_EE_ORIGIN_ICMP6;
    if (!is_icmp || error.ee_errno == EMSGSIZE) continue;
    to.resize(message.msg_namelen);
    const bool is_by_router = from_asio(reporter).address != from_asio(to).address;
    if (is_by_router || error.ee_errno == ECONNREFUSED)
      refused_(from_asio(to), Bytes(buffer_).first(static_cast<std::size_t>(size)), is_by_router);
  }
  return count > 0;
}

// An error that waits wakes the socket as a datagram does.
UdpSocket::Drained UdpSocket::drain() {
  if (may_have_errors_) drain_errors();
  for (std::size_t i = 0; i < kBatch; ++i) {
    if (!socket_.is_open()) return Drained::empty;
    udp::endpoint from;
    error_code error;
    const std::size_t size = receive(from, error);
    if (error == asio::error::would_block)
      return (i == 0 || may_have_errors_) && drain_errors() ? Drained::more : Drained::empty;
    if (error && refused_ && is_from_icmp(error.value())) {
      may_have_errors_ = true;
      continue;
    }
    if (error) return Drained::failed;
    asker_ = from_asio(from);
    receive_(from_asio(from), Bytes(buffer_).first(size));
    asker_ = {};
  }
  return Drained::more;
}

bool UdpSocket::send_from(const Endpoint& source, const Endpoint& to, Bytes datagram) {
  udp::endpoint receiver = to_asio<udp>(to);
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
  iovec content{const_cast<std::byte*>(datagram.data()), datagram.size()};
  msghdr message{};
  message.msg_name = receiver.data();
  message.msg_namelen = static_cast<socklen_t>(receiver.size());
  message.msg_iov = &content;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  if (source.family == Endpoint::Family::v4) {
    in_pktinfo v4{};
    std::memcpy(&v4.ipi_spec_dst, source.address.data(), sizeof(v4.ipi_spec_dst));
    write_control(message, IPPROTO_IP, IP_PKTINFO, v4);
  } else {
    in6_pktinfo v6{};
    std::memcpy(&v6.ipi6_addr, source.address.data(), sizeof(v6.ipi6_addr));
    write_control(message, IPPROTO_IPV6, IPV6_PKTINFO, v6);
  }
  return ::sendmsg(socket_.native_handle(), &message, 0) >= 0;
}

bool UdpSocket::send(const Endpoint& to, Bytes datagram) {
  constexpr unsigned kTriesMax = 4;
  if (!socket_.is_open()) return false;
  // The kernel refuses a source address that the machine has lost since. Then the routes choose one.
  const bool has_source = to == asker_ && asked_at_ != local_;
  const auto attempt = [&](const auto& send_once) {
    for (unsigned tries = 1; !send_once(); ++tries) {
      if (!refused_ || !is_from_icmp(errno) || tries == kTriesMax) return false;
      may_have_errors_ = true;
    }
    return true;
  };
  if (has_source && attempt([&] { return send_from(asked_at_, to, datagram); })) return true;
  const udp::endpoint receiver = to_asio<udp>(to);
  return attempt([&] {
    return ::sendto(socket_.native_handle(), datagram.data(), datagram.size(), 0, receiver.data(),
                    static_cast<socklen_t>(receiver.size())) >= 0;
  });
}

void UdpSocket::close() {
  error_code ignored;
  socket_.close(ignored);
  pause_.cancel();
}

}  // namespace quorumor
