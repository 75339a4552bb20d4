// Signs what a lie has changed with the liar's real key, so that the lie gets past the receiver's signature check.
// Records of other signers, and bytes that do not decode, stay as they are.
#pragma once

#include "node/core/parts.h"
#include "wire/channel_frame.h"

#include <deque>

namespace quorumor::fuzz {

class LieSigner {
 public:
  explicit LieSigner(const NodeParts& liar) : liar_(liar) {}

  // The results point into this object. Requires: the rumors have valid sizes.
  void sign(std::span<Rumor> rumors);
  void sign(Message& message);
  Bytes signed_channel_message(ChannelId channel, Bytes bytes);

 private:
  Bytes signed_state_head(Bytes record);
  Bytes signed_testimony(Bytes bytes);
  Bytes signed_admission(Bytes record);
  Bytes signed_decision(Bytes bytes);
  Bytes signed_view_message(Bytes bytes);

  const NodeParts& liar_;
  std::deque<ByteVector> buffers_;
};

}  // namespace quorumor::fuzz
