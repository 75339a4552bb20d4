// The payload of the broadcast tree's messages (docs/protocol/gossip.md).
//
//   kind u8 | id u64 ...
//
// A push has no ids: its rumors are those of the frame. Neither encoding nor decoding allocates.
#pragma once

#include "base/codec.h"
#include "crypto/primitives/hash.h"
#include "wire/message.h"

#include <boost/container/static_vector.hpp>

namespace quorumor {

// Covers every byte of the rumor, so a damaged copy has another id.
using RumorId = std::uint64_t;
inline RumorId rumor_id(const Rumor& rumor) noexcept {
  ByteArray<3> head{static_cast<std::byte>(rumor.kind)};
  store_le(head.data() + 1, static_cast<std::uint16_t>(rumor.record.size()));
  return hash_u64("quorumor rumor id", {head, rumor.record, rumor.payload});
}

struct TreeMessage {
  static constexpr std::size_t kIdsMax = 100;  // they fit a relayed datagram
  static constexpr std::size_t kSizeMax = 1 + kIdsMax * sizeof(RumorId);

  enum class Kind : std::uint8_t {  // wire values; a receiver skips others
    push = 1,                       // here are rumors
    ids = 2,                        // the sender has these rumors
    graft = 3,                      // send these rumors, and push the next ones
    prune = 4,                      // send only ids from now on
    knock = 5                       // answer, so that the sender can validate the address
  };
  Kind kind = Kind::push;
  boost::container::static_vector<RumorId, kIdsMax> ids{};
};

inline Bytes encode_tree_message(const TreeMessage& message, ByteArray<TreeMessage::kSizeMax>& buffer) noexcept {
  Writer out(buffer);
  out.u8(static_cast<std::uint8_t>(message.kind));
  for (const RumorId id : message.ids) out.u64(id);
  return out.finish();
}

inline std::optional<TreeMessage> decode_tree_message(Bytes payload) {
  if (payload.size() > TreeMessage::kSizeMax || payload.size() % sizeof(RumorId) != 1) return std::nullopt;
  Reader in(payload);
  TreeMessage message;
  message.kind = static_cast<TreeMessage::Kind>(in.u8());
  while (in.left() > 0) message.ids.push_back(in.u64());
  return message;
}

}  // namespace quorumor
