#include "node/io/tls/delay_pacing.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <limits>

namespace quorumor {
namespace {

// The start of Linux's struct tcp_info. glibc's ends too early, and the kernel's header conflicts with glibc's.
struct KernelTcpInfo {
  std::array<std::uint8_t, 7> before_flags;
  std::uint8_t is_app_limited : 1;
  std::uint32_t rto, ato, snd_mss, rcv_mss, unacked, sacked, lost, retrans;
  std::array<std::uint32_t, 7> before_rtt;
  std::uint32_t rtt;
  std::array<std::uint32_t, 12> before_bytes_acked;
  std::uint64_t bytes_acked;
  std::array<std::uint32_t, 4> before_notsent;
  std::uint32_t notsent_bytes, min_rtt, data_segs_in, data_segs_out;
  std::uint64_t delivery_rate;  // came with is_app_limited
};
static_assert(offsetof(KernelTcpInfo, rtt) == offsetof(tcp_info, tcpi_rtt) &&
              offsetof(KernelTcpInfo, bytes_acked) == 120 && offsetof(KernelTcpInfo, delivery_rate) == 160);

}  // namespace

std::optional<TcpSample> sample_tcp(int socket) noexcept {
  KernelTcpInfo info{};
  socklen_t size = sizeof info;
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || size < sizeof info) return std::nullopt;
  const std::uint32_t segments = info.unacked - std::min(info.unacked, info.sacked + info.lost) + info.retrans;
  return TcpSample{.in_flight = std::uint64_t{segments} * info.snd_mss,
                   .unsent = info.notsent_bytes,
                   .acked = info.bytes_acked,
                   .is_app_limited = info.is_app_limited != 0,
                   .round_trip = std::chrono::microseconds(info.rtt),
                   .round_trip_min = std::chrono::microseconds(info.min_rtt)};
}

void limit_tcp_rate(int socket, std::uint64_t bytes_per_second) noexcept {
  const auto rate =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(bytes_per_second, std::numeric_limits<std::uint32_t>::max()));
  ::setsockopt(socket, SOL_SOCKET, SO_MAX_PACING_RATE, &rate, sizeof rate);  // a failure costs only latency
}

}  // namespace quorumor
