// A datagram's message, typed and validated. All received messages go through `decode_message`: it checks that the
// bytes are one Cap'n Proto segment, bounds every list before walking it, range-checks every enum and size, calls each
// getter once, and turns any exception of the library into `malformed`. It is written as if the bytes were hostile,
// although they are authenticated by then.
//
// Beyond sizes and enums it refuses what no honest sender sends: epoch 0 (a sender that sealed a frame holds an epoch),
// a coordinate where the kind has none, a record longer than its kind can be. The contents of records are not checked
// here (wire/claims.h, wire/records.h, crypto/).
//
// It skips what a later release may add: a rumor or a want of an unknown kind is left out, and a message of an unknown
// kind becomes an empty want, so that its header and rumors still count.
//
// Views: spans in a Message point into the buffer that it was decoded from, and are valid as long as that buffer.
// Neither direction allocates.
#pragma once

#include "base/result.h"
#include "base/strong.h"
#include "wire/notes.h"
#include "wire/records.h"

#include <boost/container/static_vector.hpp>
#include <cstring>

namespace quorumor {

enum class MessageKind : std::uint8_t {
  ping,
  ack,
  nack,
  relay,
  relayed,
  hint,
  want,
  epoch_key_request,
  epoch_key,
  answer
};
inline constexpr std::size_t kMessageKinds = 10;  // services have further ones: is_service_kind

// What a member tells whoever has sent a query (services/events/queries.h). Wire values.
enum class AnswerStatus : std::uint8_t {
  received = 1,  // no handler here answers it
  working = 2,   // a handler has begun; what it says follows
  answered = 3,  // what the handler says
  failed = 4     // a handler has failed; what it said
};

enum class MemberState : std::uint8_t {  // wire values, ascending precedence (docs/protocol/detection.md)
  unknown = 0,
  alive = 1,
  suspect = 2,
  unreachable = 3,
  dead = 4,
  left = 5,
  evicted = 6
};

struct Rumor {
  RumorKind kind = RumorKind::core;
  Bytes record;   // content || signature; body and proof: content alone
  Bytes payload;  // of an event, or of a service's kind

  bool is_signed() const noexcept { return quorumor::is_signed(kind); }
  // Requires: record as decode_message ensures it (longer than a signature if signed).
  Bytes content() const noexcept { return is_signed() ? content_of(record) : record; }
  Signature signature() const noexcept { return is_signed() ? signature_of(record) : Signature{}; }
};

struct Belief {
  Generation generation;
  Incarnation incarnation;
  MemberState state = MemberState::unknown;
};

struct WantItem {
  RumorKind kind = RumorKind::core;
  NodeId id{};
  std::uint64_t coordinate = 0;  // announcement: its epoch, not 0; event: its sequence; a service's: any; else 0

  // True if decode_message accepts the item; no other may be sent.
  bool is_valid() const noexcept {
    if (kind == RumorKind::announcement) return coordinate != 0;
    return quorumor::is_valid(kind) && (kind == RumorKind::event || is_service_kind(kind) || coordinate == 0);
  }
  friend bool operator==(const WantItem&, const WantItem&) = default;
};

struct Message {
  MessageKind kind = MessageKind::ping;
  Epoch newest_epoch;
  std::uint64_t newest_commitment = 0;
  std::uint64_t digest = 0;
  Sequence sequence;
  Belief belief;
  std::uint32_t next_event = 0;    // the low half of the sequence that the sender's own next event will have
  std::uint8_t event_summary = 0;  // in acks: a hash of the sender's live events; 0: none
  boost::container::static_vector<Rumor, limits::kRumors> rumors;
  bool is_unknown = false;   // decoded: of an unknown kind. To encode: an empty want goes as a reserved kind
  std::uint8_t skipped = 0;  // decoded: rumors and wants of unknown kinds

  // For some kinds only; not touched for the others.
  Notes notes;              // ping, ack
  NodeId peer{};            // relay: for whom; relayed: from whom; hint: the subject
  Bytes sealed;             // relay, relayed: a whole sealed datagram, longer than a short frame's overhead
  Generation generation;    // hint
  Incarnation incarnation;  // hint
  boost::container::static_vector<WantItem, limits::kWants> wants;  // none: the message only carries rumors
  Epoch epoch;                                                      // epoch_key_request, epoch_key
  Bytes epoch_key;                                                  // 32 bytes
  Bytes payload;                                                    // a service's kind
  // answer: `sequence` is that of the query's event
  AnswerStatus status = AnswerStatus::received;
  bool is_receipt = false;    // the asker has got the answer of this status
  Bytes answer;               // at most limits::kAnswer bytes; none in a receipt
  bool is_truncated = false;  // `answer` is only the beginning
  Bytes manifest;             // of the whole answer (manifest.h), if it is truncated and can be fetched

  // True if decode_message accepts these parts of an answer.
  bool has_sound_answer() const noexcept {
    const bool may_speak = !is_receipt && (status == AnswerStatus::answered || status == AnswerStatus::failed);
    return status >= AnswerStatus::received && status <= AnswerStatus::failed &&
           answer.size() <= (may_speak ? limits::kAnswer : 0);
  }
};

enum class DecodeError : std::uint8_t { misaligned, too_large, malformed, bad_value };

// too_large: more than a datagram carries. malformed: not one whole Cap'n Proto segment. bad_value: it is one, but a
// value is out of range. Overwrites `out`; on error `out` is as if newly constructed.
Result<void, DecodeError> decode_message(Bytes plain, Message& out) noexcept;

// Exact plaintext size in bytes of a message without rumors, and of one more rumor in it.
std::size_t message_size(const Message& without_rumors) noexcept;
std::size_t rumor_size(const Rumor& rumor) noexcept;  // marginal, except:
inline constexpr std::size_t kRumorListOverhead = 8;  // once, if there is any rumor

// Encodes into `out` and returns the part used; empty if it does not fit there, or not into a datagram
// (limits::kPlain), or if decode_message would refuse it. Writes exactly message_size, each rumor_size and
// kRumorListOverhead (if there is any rumor) bytes.
MutableBytes encode_message(const Message& message, MutableBytes out) noexcept;

// --- introductions (inside long frames) ------------------------------------------------------------------------

struct Introduction {
  bool reply = false;
  Bytes credential;  // content || signature
  Bytes core;        // content || signature
};
Result<void, DecodeError> decode_introduction(Bytes plain, Introduction& out) noexcept;
MutableBytes encode_introduction(const Introduction& introduction, MutableBytes out) noexcept;

}  // namespace quorumor
