// One non-blocking UDP socket, read until it is empty. Sending never waits.
//
//  * Receiving: at most kBatch datagrams at a time, then other handlers run, so that a flood does not block timers and
//    streams. The buffer is larger than any datagram of the protocol, so that an oversized datagram is recognized
//    instead of being cut to a valid length.
//  * What comes faster than it is read, the kernel drops; it tells how many (SO_RXQ_OVFL).
//  * Sending: a datagram that the kernel does not accept at once is dropped and counted. The protocol tolerates loss,
//    but a node that waited for a full queue would stop answering probes and be declared dead.
//  * An answer leaves from the address that was asked (IP_PKTINFO). On a wildcard socket the kernel would pick the
//    source by its routes, and the asker accepts an address only if the answer comes from it.
//  * A socket that watches for refusals gets all ICMP errors (IP_RECVERR). Each of them also fails the next call,
//    whatever that call's address, so such a call is repeated.
//  * After a receive error other than "no data" the socket pauses for 100 ms, because the error may persist and would
//    cause a busy loop.
#pragma once

#include "base/endpoint.h"
#include "base/failure.h"

#include <array>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/error_code.hpp>
#include <functional>
#include <memory>

namespace quorumor {

class UdpSocket : public std::enable_shared_from_this<UdpSocket> {
 public:
  using Receive = std::function<void(const Endpoint& from, Bytes datagram)>;
  using Refused = std::function<void(const Endpoint& to, Bytes quote, bool is_by_router)>;
  static constexpr std::size_t kBatch = 256;
  static constexpr std::size_t kBuffer = 2048;
  static constexpr int kKernelBuffer = 1 << 20;  // requested size; the system may grant less

  explicit UdpSocket(boost::asio::io_context& loop) : socket_(loop), pause_(loop) {}

  // Port 0 picks one. IPv6 sockets take IPv6 only. On error: the system's error code; the caller writes the message.
  boost::system::error_code open(const Endpoint& at);
  // Requires: open. Until close, datagrams are passed to `receive`, which may close this socket.
  void start(Receive receive);
  // Requires: open. `refused` gets the destination and the quoted start of each datagram for which an ICMP error says
  // "port unreachable", or for which another address than the destination reports any error. It may close this socket.
  void watch_refusals(Refused refused);
  enum class Drained { empty, more, failed };
  // Passes on the waiting datagrams, at most kBatch.
  Drained drain();
  // False: dropped.
  bool send(const Endpoint& to, Bytes datagram);
  void close();

  const Endpoint& local() const noexcept { return local_; }
  const Endpoint& asked_at() const noexcept { return asked_at_; }  // the destination of the datagram being received
  std::uint64_t lost() const noexcept { return lost_; }  // datagrams that the kernel dropped, as of the last one read

 private:
  void wait();
  void wait_after_error();
  bool drain_errors();
  bool send_from(const Endpoint& source, const Endpoint& to, Bytes datagram);
  std::size_t receive(boost::asio::ip::udp::endpoint& from, boost::system::error_code& error);

  boost::asio::ip::udp::socket socket_;
  boost::asio::steady_timer pause_;
  Endpoint local_;
  Receive receive_;
  Refused refused_;
  bool may_have_errors_ = false;
  Endpoint asker_, asked_at_;      // of the datagram that is being received
  std::uint32_t lost_before_ = 0;  // as the kernel counts: it wraps
  std::uint64_t lost_ = 0;
  std::array<std::byte, kBuffer> buffer_;
};

}  // namespace quorumor
