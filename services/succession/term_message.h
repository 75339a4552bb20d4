// The messages by which two nodes exchange orders of the root (term_exchange.h).
//
//   greeting  version u8 = 1 | term id 32 | flags u8 (bit 0: holds its term's order, 1: holds a cluster key)
//             | id 16 | identity key 32 | proof 64
//   frame     type u8 | size u32 | that many bytes | zeros to a multiple of 8
//
// A greeting is the only record of a first frame (wire/first_frame.h). As in a hello, its proof is the identity key's
// signature over the TLS exporter, so it is useless on another connection.
#pragma once

#include "crypto/primitives/sign.h"

#include <optional>

namespace quorumor {

struct TermGreeting {
  ClusterId term{};  // Term::id
  bool has_order = false, has_key = false;
  NodeId id{};
  PublicKey identity{};
  Signature proof{};
};
ByteVector encode_term_greeting(const TermGreeting& greeting);
std::optional<TermGreeting> decode_term_greeting(Bytes record) noexcept;

struct TermFrame {
  enum class Type : std::uint8_t {  // wire values
    head = 1,                       // the sender's orders; empty if the receiver cannot need them
    want = 2,                       // the sender asks for the body
    body = 3,                       // its next part
    denied = 4,                     // the receiver may not have the body
    done = 5,                       // the sender needs nothing more
    want_endorsements = 6,          // the sender asks for the next type
    endorsements = 7                // the list of root_endorsements.h; may be empty
  };
  Type type = Type::done;
  Bytes bytes{};
};
// Appends the length and the frame. Requires: the frame fits limits::kStreamMessage.
void append_term_frame(const TermFrame& frame, ByteVector& out);
// The result points into the input.
std::optional<TermFrame> decode_term_frame(Bytes frame) noexcept;

}  // namespace quorumor
