#include "bench/crowd/sockets.h"

#include "bench/crowd/session.h"
#include "node/io/asio_endpoint.h"
#include "node/io/tls/tls.h"
#include "node/io/tls/tls_stream.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/udp.hpp>

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <map>
#include <string>

namespace quorumor::crowd {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using Error = boost::system::error_code;

// A datagram's buffer, its peer, and the player's address (IP_PKTINFO).
struct Packet {
  Packet(void* data, std::size_t size) : bytes{data, size} {
    header.msg_name = peer.data();
    header.msg_namelen = sizeof(sockaddr_in);
    header.msg_iov = &bytes;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  udp::endpoint peer;
  iovec bytes;
  alignas(cmsghdr) ByteArray<CMSG_SPACE(sizeof(in_pktinfo))> control{};
  msghdr header{};
};

template <class Socket>
bool bind_to_loopback(Socket& socket, std::uint16_t port) {
  Error error;
  socket.open(Socket::protocol_type::v4(), error);
  if (error || ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_BINDTODEVICE, "lo", 3) != 0) return false;
  socket.bind({Socket::protocol_type::v4(), port}, error);
  return !error;
}

class LoopbackSockets final : public Sockets, private StreamOwner {
 public:
  LoopbackSockets(Crowd& crowd, std::uint16_t port, TlsContexts tls)
      : crowd_(crowd), port_(port), tls_(std::move(tls)) {}
  ~LoopbackSockets() override {
    for (const auto& [id, served] : streams_) served.stream->abandon();
  }

  bool listen() {
    const int on = 1, buffer = 4 << 20;
    if (!bind_to_loopback(udp_, port_) || !bind_to_loopback(acceptor_, port_)) return false;
    if (::setsockopt(udp_.native_handle(), IPPROTO_IP, IP_PKTINFO, &on, sizeof(on)) != 0 ||
        ::setsockopt(udp_.native_handle(), SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer)) != 0 ||
        ::listen(acceptor_.native_handle(), SOMAXCONN) != 0) {
      return false;
    }
    accept();
    await_datagrams();
    return true;
  }

  void send(const Endpoint& from, const Endpoint& to, Bytes datagram) override {
    Packet packet(const_cast<std::byte*>(datagram.data()), datagram.size());
    packet.peer = to_asio<udp>(to);
    in_pktinfo source{};
    std::memcpy(&source.ipi_spec_dst, from.address.data(), sizeof(source.ipi_spec_dst));
    cmsghdr* const control = CMSG_FIRSTHDR(&packet.header);
    control->cmsg_level = IPPROTO_IP;
    control->cmsg_type = IP_PKTINFO;
    control->cmsg_len = CMSG_LEN(sizeof(source));
    std::memcpy(CMSG_DATA(control), &source, sizeof(source));
    ::sendmsg(udp_.native_handle(), &packet.header, MSG_DONTWAIT);
  }

  void run_for(Duration time, const Receive& receive) override {
    receive_ = &receive;
    loop_.run_for(time);
    for (const StreamId id : std::exchange(gone_, {})) streams_.erase(id);
  }

 private:
  static constexpr std::size_t kHeldMax = 512;  // more than the agent dials at once
  struct Served {
    std::shared_ptr<TlsStream> stream;
    Player* player = nullptr;
    std::optional<Session> session{};
    bool is_draining = false;
  };

  void await_datagrams() {
    udp_.async_wait(udp::socket::wait_read, [this](const Error& error) {
      if (error) return;
      for (bool has_more = true; has_more;) has_more = read_datagram();
      await_datagrams();
    });
  }

  bool read_datagram() {
    ByteArray<limits::kDatagram> buffer;
    Packet packet(buffer.data(), buffer.size());
    const ssize_t size = ::recvmsg(udp_.native_handle(), &packet.header, MSG_DONTWAIT);
    if (size < 0 || packet.header.msg_controllen == 0) return false;
    in_pktinfo info{};
    std::memcpy(&info, CMSG_DATA(CMSG_FIRSTHDR(&packet.header)), sizeof(info));
    Endpoint to = Endpoint::v4(0, 0, 0, 0, port_);
    std::memcpy(to.address.data(), &info.ipi_addr, sizeof(info.ipi_addr));
    (*receive_)(from_asio(packet.peer), to, Bytes(buffer).first(static_cast<std::size_t>(size)));
    return true;
  }

  void accept() {
    acceptor_.async_accept([this](const Error& error, tcp::socket socket) {
      if (error == asio::error::operation_aborted) return;
      if (!error) serve(std::move(socket));
      accept();
    });
  }

  void serve(tcp::socket socket) {
    Error error;
    Player* const player = crowd_.at(from_asio(socket.local_endpoint(error)));
    const Endpoint from = from_asio(socket.remote_endpoint(error));
    if (error || player == nullptr) return;
    if (player->is_silent) {
      held_.push_back(std::move(socket));
      if (held_.size() > kHeldMax) held_.pop_front();
      return;
    }
    StreamOwner& owner = *this;
    const auto stream = std::make_shared<TlsStream>(owner, ++last_id_, std::move(socket), tls_.server, StreamTimes{});
    streams_.emplace(last_id_, Served{stream, player});
    stream->accept(from);
  }

  void on_event(StreamId id, const StreamEvent& event) override {
    const auto found = streams_.find(id);
    if (found == streams_.end() || event.kind == StreamEvent::Kind::closed) return;
    Served& served = found->second;
    if (event.kind == StreamEvent::Kind::connected) served.session.emplace(crowd_, *served.player, event.exporter);
    if (!served.session || served.player->is_silent) return;
    if (event.kind == StreamEvent::Kind::drained) served.is_draining = false;
    if (event.kind == StreamEvent::Kind::data && !served.session->on_data(event.data)) return served.stream->close();
    if (served.is_draining) return;
    const ByteVector chunk = served.session->next_chunk();
    if (chunk.empty()) return;
    if (served.session->is_lasting()) served.stream->make_lasting();
    served.is_draining = true;
    served.stream->send(chunk);
  }
  void on_gone(StreamId id) override { gone_.push_back(id); }
  void on_dial_failure(const Endpoint& /*to*/, DialFailure /*failure*/) override {}

  Crowd& crowd_;
  std::uint16_t port_;
  TlsContexts tls_;
  asio::io_context loop_{1};
  udp::socket udp_{loop_};
  tcp::acceptor acceptor_{loop_};
  const Receive* receive_ = nullptr;
  std::map<StreamId, Served> streams_;
  std::vector<StreamId> gone_;
  std::deque<tcp::socket> held_;
  StreamId last_id_ = kInboundStream;
};

}  // namespace

Fallible<std::unique_ptr<Sockets>> Sockets::open(Crowd& crowd, std::uint16_t port) {
  BOOST_OUTCOME_TRY(TlsContexts tls, make_tls_contexts());
  auto sockets = std::make_unique<LoopbackSockets>(crowd, port, std::move(tls));
  if (!sockets->listen()) return fail("cannot listen on port " + std::to_string(port) + ": " + std::strerror(errno));
  return std::unique_ptr<Sockets>(std::move(sockets));
}

}  // namespace quorumor::crowd
