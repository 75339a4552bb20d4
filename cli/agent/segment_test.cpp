#include "cli/agent/segment_test.h"

#include "node/io/asio_endpoint.h"
#include "node/io/tls/small_segments.h"
#include "node/io/udp/own_addresses.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>

#include <array>
#include <thread>

namespace quorumor {
namespace {

enum class SegmentFate : std::uint8_t { acknowledged, lost, unknown };

// Sends the start of a long TLS record. The seed waits for the rest, while its kernel acknowledges what has come.
SegmentFate send_segments(const Endpoint& seed, std::span<const Endpoint> bound, bool are_small) {
  using Tcp = boost::asio::ip::tcp;
  constexpr Duration kWait = 2s, kSegmentPoll = 10ms;
  static constexpr std::array<std::uint8_t, 10'000> kRecord{0x16, 3, 1, 0x40, 0};  // more than a jumbo frame
  boost::asio::io_context loop;
  Tcp::socket socket(loop);
  boost::system::error_code error;
  if (socket.open(to_asio<Tcp>(seed).protocol(), error)) return SegmentFate::unknown;
  if (bind_source(socket.native_handle(), bound, seed)) return SegmentFate::unknown;
  const int size = SmallSegments::size_for(seed);
  if (are_small) ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_MAXSEG, &size, sizeof size);
  bool is_sent = false;
  socket.async_connect(to_asio<Tcp>(seed), [&](const boost::system::error_code& refused) {
    if (refused) return;
    boost::asio::async_write(socket, boost::asio::buffer(kRecord),
                             [&](const boost::system::error_code& failed, std::size_t) { is_sent = !failed; });
  });
  loop.run_for(kWait);
  for (Duration waited{}; is_sent; waited += kSegmentPoll) {
    int unacknowledged = 0;
    char byte = 0;
    const bool is_silent = ::recv(socket.native_handle(), &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN;
    if (!is_silent || ::ioctl(socket.native_handle(), SIOCOUTQ, &unacknowledged) != 0) break;
    // On a slow line, some have arrived by now.
    if (std::cmp_less(unacknowledged, kRecord.size())) return SegmentFate::acknowledged;
    if (waited >= kWait) return SegmentFate::lost;
    std::this_thread::sleep_for(kSegmentPoll);
  }
  return SegmentFate::unknown;
}

}  // namespace

bool loses_large_segments(const Endpoint& seed, std::span<const Endpoint> bound) {
  return send_segments(seed, bound, /*are_small=*/false) == SegmentFate::lost &&
         send_segments(seed, bound, /*are_small=*/true) == SegmentFate::acknowledged;
}

}  // namespace quorumor
