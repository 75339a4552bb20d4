// The input of the target `liar`. It names a *scene*, which is a short scripted run of a cluster (scenes.h). One member
// of that cluster, the liar, runs an honest core. Each *lie* of the input changes something that this core sends.
//
//   input = scene u8 | lie ...
//   lie   = layer u8 | kind u8 | turn u16 | further u8 | manner u8 | repeats u8 | flags u8 | size u16 | bytes
//
// All that no lie changes is produced by the liar's core. So a lie can come late in an exchange, after valid nonces,
// hashes and signatures, and an input stays useful when the protocol changes.
#pragma once

#include "base/bytes.h"

#include <compare>
#include <vector>

namespace quorumor::fuzz {

enum class Layer : std::uint8_t {
  message,          // the plaintext of a datagram; the kind is a MessageKind
  service_payload,  // of a service's message; a MessageKind
  notes,            // of a ping or an ack; a MessageKind
  record,           // of a rumor, in a datagram or a stream; a RumorKind
  rumor_payload,    // a RumorKind
  path_message,     // the kind is its second byte
  channel_message,  // the kind is the channel
  stream_message,   // a hello, or a part of a sync; a StreamKind
  other_frame       // of a stream, such as a credit or a part of the root's order; the kind is 0
};
inline constexpr std::size_t kLayers = 9;

struct Topic {
  Layer layer = Layer::message;
  std::uint8_t kind = 0;

  static Topic of(Layer in, auto number) { return {in, static_cast<std::uint8_t>(number)}; }
  friend auto operator<=>(const Topic&, const Topic&) = default;
};

struct Lie {
  enum class Manner : std::uint8_t {
    replace,
    overwrite,   // replaces only the start, so that a short lie can change a large message
    precede,     // the true datagram or frame follows the false one
    follow,      // the true one goes first
    withhold,    // neither is sent
    unprompted,  // sent after `turn` times 10 ms to the member `further`, whatever the liar's core does
    vary,        // each true message that starts with the lie's bytes follows `repeats` changed copies of itself
  };
  static constexpr std::size_t kManners = 7;
  static constexpr std::size_t kBytesMax = 2048;
  static constexpr std::size_t kSeries = 64;

  Topic topic{};
  std::uint16_t turn = 0;    // how often the liar has sent this topic before
  std::uint8_t further = 0;  // the number of following turns to which the lie also applies
  Manner manner = Manner::replace;
  std::uint8_t repeats = 0;
  bool is_unsigned = false;  // flag 1: signatures and digests are not repaired
  bool varies = false;       // flag 2: each repeat has one further change, so that one run tries many messages
  std::uint8_t series = 0;   // the other six bits of the flags: selects those changes (variations.h)
  ByteVector bytes{};
};

struct LiarInput {
  static constexpr std::size_t kLiesMax = 24;

  std::uint8_t scene = 0;
  std::vector<Lie> lies{};

  static LiarInput decode(Bytes input);  // accepts any bytes
  ByteVector encode() const;
};

// What the liar has sent in one run, as lies that change nothing.
using Transcript = std::vector<Lie>;

// Tells the message types of one topic apart, which most services write into the first byte.
using LieType = std::pair<Topic, std::uint8_t>;
LieType type_of(const Lie& lie);

}  // namespace quorumor::fuzz
