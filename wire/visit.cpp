#include "wire/visit.h"

#include "base/assert.h"
#include "base/codec.h"

#include <algorithm>

namespace quorumor {
namespace {

constexpr std::uint32_t kVisitTicketSize = 40;  // stream frames are whole words

void write_observed(Writer& out, const Endpoint& at) noexcept {
  out.u8(static_cast<std::uint8_t>(at.family));
  out.raw(at.address);
  out.u16(at.port);
}

// Empty unless the bytes are the exact encoding of an IP address.
std::optional<Endpoint> read_observed(Reader& in) noexcept {
  const std::uint8_t family = in.u8();
  const auto address = in.array<16>();
  const std::uint16_t port = in.u16();
  const auto octet = [&address](std::size_t i) { return std::to_integer<std::uint8_t>(address[i]); };
  const Endpoint at =
      family == 4 ? Endpoint::v4(octet(0), octet(1), octet(2), octet(3), port) : Endpoint::v6(address, port);
  const bool is_exact = !in.failed() && static_cast<std::uint8_t>(at.family) == family && at.address == address;
  return is_exact ? std::optional(at) : std::nullopt;
}

}  // namespace

void append_visit_ticket(const VisitTicket& ticket, ByteVector& out) {
  ByteArray<4 + kVisitTicketSize> framed{};
  Writer writer(framed);
  writer.u32(kVisitTicketSize);
  writer.raw(ticket.token);
  writer.u32(ticket.features);
  write_observed(writer, ticket.observed);
  out.insert(out.end(), framed.begin(), framed.end());
}

std::optional<VisitTicket> decode_visit_ticket(Bytes frame) noexcept {
  Reader in(frame);
  const auto token = in.array<16>();
  const Features features = in.u32();
  const auto observed = read_observed(in);
  return observed ? std::optional(VisitTicket{token, features, *observed}) : std::nullopt;
}

void encode_echo(const Echo& echo, MutableBytes out) noexcept {
  QUORUMOR_ASSERT(out.size() >= kEchoLeast);
  std::ranges::fill(out, std::byte{0});
  Writer writer(out);
  writer.u8(std::to_integer<std::uint8_t>(kEchoType));
  writer.u8(echo.observed ? 1 : 0);
  writer.raw(echo.token);
  write_observed(writer, echo.observed.value_or(Endpoint{}));
}

std::optional<Echo> decode_echo(Bytes datagram) noexcept {
  if (datagram.size() < kEchoLeast || datagram.size() > limits::kDatagram || datagram[0] != kEchoType) {
    return std::nullopt;
  }
  Reader in(datagram.subspan(1));
  const std::uint8_t direction = in.u8();
  Echo echo{in.array<16>(), std::nullopt};
  if (direction == 0) return echo;
  echo.observed = read_observed(in);
  return direction == 1 && echo.observed ? std::optional(echo) : std::nullopt;
}

}  // namespace quorumor
