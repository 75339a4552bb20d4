// The messages that find, keep and use paths between members (docs/protocol/paths.md). They travel in ordinary short
// frames, in place of a Cap'n Proto message, which never starts with the byte 0xff. A fixed layout keeps the overhead
// of a relay at 56 bytes, so that the longest records still fit.
//
//   message   = 0xff | kind u8 | fields                                      integers are little-endian
//   1 carry       to 16 | hops u8 | datagram
//   2 part        number u8 | index u8 | total u16 | bytes
//   3 challenge   token u64 | route u8 | relay 16 | padding
//   4 response    token u64 | address | padding
//   5 hold        padding
//   6 held        granted u8 | address
//   7 offer       reply u8 | address
//   8 segment     tunnel u64 | flags u8 | number u32 | next u32 | later u32 | bytes
//   9 dial back   for calls u8
//   address   = 0, or an endpoint as in a body (claims.h)
//
// Decoded spans point into the input. Neither direction allocates.
#pragma once

#include "wire/claims.h"

#include <variant>

namespace quorumor::path {

inline constexpr std::byte kMark{0xff};
inline constexpr std::size_t kCarriedMax = limits::kPlain - 19;
// The longest datagram that a narrow link must pass: IPv4's minimum of 576 less the longest headers.
inline constexpr std::size_t kNarrow = 508;
inline constexpr std::size_t kPartSize = kNarrow - limits::kShortOverhead - 6;
inline constexpr std::size_t kSegmentMax = 1024;
inline constexpr std::size_t kFurtherAckSize = 28;  // bytes that continue Segment::later
inline constexpr std::uint8_t kHopsMax = 2;

// A whole datagram on its way to the member `to`. `hops` relays have passed it on.
struct Carry {
  NodeId to{};
  std::uint8_t hops = 0;
  Bytes datagram;
};

// kPartSize bytes of a datagram of `total` bytes, or its end.
struct Part {
  std::uint8_t number = 0;  // the same for all parts of a datagram
  std::uint8_t index = 0;
  std::uint16_t total = 0;
  Bytes bytes;
};

struct Challenge {
  enum class Route : std::uint8_t {
    source,  // respond on the path that it came by
    relay,   // respond through `relay`
    claimed  // respond on that path, and also at the asker's claimed address
  };
  Sequence token;
  Route route = Route::source;
  NodeId relay{};
  std::size_t size = 0;  // of the message, with padding
};

struct Response {
  Sequence token;
  std::optional<Endpoint> observed;  // the source of the challenge, if it came without a relay
  std::size_t size = 0;
};

// Asks a member to be the sender's relay, or to remain it.
struct Hold {};

struct Held {
  bool is_granted = false;
  std::optional<Endpoint> observed;
};

// Asks for a direct path, and names the sender's public address.
struct Offer {
  bool is_reply = false;
  std::optional<Endpoint> observed;
};

// A piece of a tunnel, an acknowledgement, or both.
struct Segment {
  enum class Type : std::uint8_t { ack, data, end, reset };
  std::uint64_t tunnel = 0;
  Type type = Type::ack;
  bool is_from_client = false;
  std::uint32_t number = 0;  // of `data` and `end`; in an `ack`, the sender's receive window
  std::uint32_t next = 0;    // the sender has all segments before this one
  std::uint32_t later = 0;   // bit i: it also has segment `next` + i
  Bytes bytes;               // of `data`; in an `ack`, nothing or the bits of `later` from 32 on
};

// Asks a hidden member to open the pair's connection by TCP. It names no address.
struct DialBack {
  bool is_for_calls = false;
};

using Message = std::variant<Carry, Part, Challenge, Response, Hold, Held, Offer, Segment, DialBack>;

inline bool is_message(Bytes plain) noexcept { return !plain.empty() && plain[0] == kMark; }

enum class Error : std::uint8_t { malformed, unknown_kind };

Result<Message, Error> decode(Bytes plain) noexcept;
// Returns the part of `out` that was used; empty if the message does not fit.
MutableBytes encode(const Message& message, MutableBytes out);

}  // namespace quorumor::path
