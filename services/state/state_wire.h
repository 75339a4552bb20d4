// The formats of member state: the signed head, the summary for anti-entropy, and the messages of the stream channel.
// member_state.h defines the terms, and docs/protocol/data.md has the layouts. Decoders check sizes and ranges, but no
// signature.
#pragma once

#include "base/strong.h"
#include "crypto/primitives/sign.h"
#include "membership/streams/buckets.h"
#include "services/state/state_image.h"
#include "wire/channel_frame.h"

#include <compare>

namespace quorumor {

inline constexpr RumorKind kStateRumor{67};      // record: a signed head; payload: a delta, or nothing
inline constexpr MessageKind kStateMessage{67};  // payload: a summary
inline constexpr ChannelId kStateStream = 82;

// The longest delta in a rumor. With its head it fits a datagram that a relay carries.
inline constexpr std::size_t kStateInlineMax = 720;

// What an owner signs for each version of its state. Its *content* is the fields below, in this order, and its *record*
// is the content with the signature.
struct StateHead {
  static constexpr std::size_t kContentSize = 16 + 8 + 8 + 8 + 8 + 4 + 32;
  static constexpr std::size_t kRecordSize = kContentSize + sizeof(Signature);

  NodeId owner{};
  Serial serial{};  // of the credential whose key signs
  Generation generation{};
  std::uint64_t version = 0;
  WallTime at{};           // when the head was signed, by the owner's clock
  std::uint32_t size = 0;  // StateImage::size
  Digest root{};           // StateImage::root
};

ByteVector encode_state_head(const StateHead& head);
std::optional<StateHead> decode_state_head(Bytes content) noexcept;
// Returns the record.
ByteVector sign_state_head(const SigningKey& key, const ClusterId& cluster, const StateHead& head);

// Orders the heads of one owner; the greater one wins. The tag decides between two heads with the same numbers.
struct StateRank {
  Generation generation{};
  std::uint64_t version = 0;
  std::uint64_t tag_high = 0, tag_low = 0;  // 128 bits of the head's hash
  friend auto operator<=>(const StateRank&, const StateRank&) = default;
};
StateRank rank_of(const StateHead& head);

// --- anti-entropy ---

// Owners fall into 32 buckets by the low bits of their id's first byte. Each bucket has a 16-bit hash.
using StateBuckets = Buckets<32, BucketBits::low, std::uint16_t>;

// Short hashes of the heads that a node holds. Each summary has a new salt, so a collision does not last.
struct StateSummary {
  static constexpr std::size_t kEncodedSize = 8 + 2 * StateBuckets::kCount;

  std::uint64_t salt = 0;
  StateBuckets::Hashes hashes{};
  std::uint64_t departed = 0;  // DepartedStates::digest; it follows the hashes unless it is 0

  void add(const NodeId& owner, const StateRank& rank) noexcept;
};

struct EncodedStateSummary {
  ByteArray<StateSummary::kEncodedSize + 8> buffer{};
  std::size_t size = 0;

  Bytes bytes() const noexcept { return Bytes(buffer).first(size); }
};
EncodedStateSummary encode_state_summary(const StateSummary& summary) noexcept;
// Ignores trailing bytes, which a later release may add.
std::optional<StateSummary> decode_state_summary(Bytes bytes) noexcept;

// --- the stream channel ---

// What the sender of a request has of one owner.
struct StateHolding {
  static constexpr std::size_t kEncodedSize = 16 + 8 + 8 + 16 + 8;

  NodeId owner{};
  StateRank rank{};         // all zero: nothing
  std::uint64_t after = 0;  // where the delta should start
};

// Asks for each newer state of the listed owners, and for all states of unlisted owners in `buckets`.
struct StateRequest {
  static constexpr std::size_t kHoldingsMax = 576;  // so that a request fits one message of the channel

  StateBuckets::Set buckets{};
  std::uint32_t size_max = 0;            // of a larger state only the head is sent
  std::vector<StateHolding> holdings{};  // ascending by owner
};

// A request is answered by any number of states, ascending by owner, and then `done`. A state is one `begin` and as
// many `more` as its delta needs.
struct StateMessage {
  enum class Type : std::uint8_t { request = 1, begin = 2, more = 3, done = 4 };
  // A `begin` also has the type byte, the head and the delta's size.
  static constexpr std::size_t kPartMax = kChannelMessageMax - 1 - StateHead::kRecordSize - 4;

  Type type = Type::done;
  StateRequest request{};
  Bytes record{};                // begin: a signed head
  std::uint32_t delta_size = 0;  // begin: 0 if no delta follows
  Bytes part{};                  // begin, more: the next bytes of the delta
};

// A request has the type byte, the buckets and `size_max` before its holdings.
static_assert(1 + 4 + 4 + StateRequest::kHoldingsMax * StateHolding::kEncodedSize <= kChannelMessageMax);

// Requires: at most kHoldingsMax holdings and kPartMax bytes in `part`.
ByteVector encode_state_message(const StateMessage& message);
// The result points into `bytes`.
std::optional<StateMessage> decode_state_message(Bytes bytes);

}  // namespace quorumor
