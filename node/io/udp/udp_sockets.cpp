#include "node/io/udp/udp_sockets.h"

#include "node/io/udp/own_addresses.h"

#include <algorithm>

namespace quorumor {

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

std::uint64_t UdpSockets::remove(const Endpoint& at) {
  const auto found = std::ranges::find(all_, at, &UdpSocket::local);
  if (found == all_.end()) return 0;
  const std::shared_ptr<UdpSocket> socket = *found;
  all_.erase(found);
  std::erase(advertised_, socket.get());
  socket->close();
  return socket->lost();
}

UdpSocket* UdpSockets::choose(const Endpoint& to) const {
  if (*arrival_ && (*arrival_)->from == to) return (*arrival_)->at;
  const auto fits = [&to](const auto& socket) { return socket->local().family == to.family; };
  if (std::count_if(advertised_.begin(), advertised_.end(), fits) > 1) {
    const auto source = preferred_source(to);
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
