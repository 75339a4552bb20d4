// The formats of a visit, in which `quorumor doctor` tests the network between a node and a seed
// (docs/protocol/paths.md). Integers are little-endian.
//
//   address = family u8 (0, 4 or 6) | 16 bytes, zero after an IPv4 address | port u16
//   ticket  = token 16 | the cluster's features u32 | address | zero u8         one stream frame of 40 bytes
//   echo    = type 0x56 | 0 request, 1 reply | token 16 | address | padding     one datagram of 37 to 1200 bytes
//
// The address is the visitor's, as the seed sees it. A request has none (family 0). Readers ignore the padding, and
// what follows a ticket's address.
#pragma once

#include "base/endpoint.h"
#include "wire/features.h"

#include <optional>

namespace quorumor {

using VisitToken = ByteArray<16>;

struct VisitTicket {
  VisitToken token{};
  Features features = 0;
  Endpoint observed;  // the source of the TCP connection
  friend bool operator==(const VisitTicket&, const VisitTicket&) = default;
};

struct Echo {
  VisitToken token{};
  std::optional<Endpoint> observed;  // set in a reply: the source of the request
  friend bool operator==(const Echo&, const Echo&) = default;
};

inline constexpr std::byte kEchoType{0x56};
inline constexpr std::size_t kEchoLeast = 37;

// Appends the length and the frame. Requires: `observed` is an IP address.
void append_visit_ticket(const VisitTicket& ticket, ByteVector& out);
std::optional<VisitTicket> decode_visit_ticket(Bytes frame) noexcept;

// Fills all of `out`. Requires: at least kEchoLeast bytes; `observed` is empty or an IP address.
void encode_echo(const Echo& echo, MutableBytes out) noexcept;
std::optional<Echo> decode_echo(Bytes datagram) noexcept;

}  // namespace quorumor
