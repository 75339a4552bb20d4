#include "node/io/udp/udp_sockets.h"

#include "node/io/asio_endpoint.h"
#include "node/io/close_on_exec.h"

#include <boost/asio/io_context.hpp>

#include <algorithm>

namespace quorumor {
namespace {

using boost::asio::ip::udp;

// The address that the system would send from, with any port. To connect a UDP socket sends nothing.
std::optional<Endpoint> preferred_source(boost::asio::io_context& loop, const Endpoint& to) {
  const udp::endpoint receiver = to_asio<udp>(to);
  udp::socket probe{loop};
  boost::system::error_code error;
  probe.open(receiver.protocol(), error);
  if (error) return std::nullopt;
  close_on_exec(probe);
  probe.connect(receiver, error);
  if (error) return std::nullopt;
  const udp::endpoint source = probe.local_endpoint(error);
  return error ? std::nullopt : std::optional(from_asio(source));
}

}  // namespace

void UdpSockets::add(std::shared_ptr<UdpSocket> socket, bool is_advertised, UdpSocket::Receive receive) {
  socket->start(
      [arrival = arrival_, at = socket.get(), receive = std::move(receive)](const Endpoint& from, Bytes datagram) {
        *arrival = Arrival{from, at};
        receive(from, datagram);
        arrival->reset();
      });
  if (is_advertised) advertised_.push_back(socket.get());
  all_.push_back(std::move(socket));
}

UdpSocket* UdpSockets::choose(const Endpoint& to) const {
  if (*arrival_ && (*arrival_)->from == to) return (*arrival_)->at;
  const auto fits = [&to](const auto& socket) { return socket->local().family == to.family; };
  if (std::count_if(advertised_.begin(), advertised_.end(), fits) > 1) {
    const auto source = preferred_source(loop_, to);
    for (UdpSocket* const socket : advertised_) {
      if (source && fits(socket) && socket->local().address == source->address) return socket;
    }
  }
  const auto first = std::find_if(all_.begin(), all_.end(), fits);
  return first != all_.end() ? first->get() : nullptr;
}

bool UdpSockets::send(const Endpoint& to, Bytes datagram) {
  UdpSocket* const socket = choose(to);
  return socket != nullptr && socket->send(to, datagram);
}

}  // namespace quorumor
