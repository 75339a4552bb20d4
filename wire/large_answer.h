// The rule for an answer with a manifest, which the encoder and the decoder of messages share.
#pragma once

#include "wire/manifest.h"
#include "wire/message.h"

namespace quorumor {

// True if the answer is cut, and its manifest names a payload that a datagram cannot carry.
inline bool is_large_answer(const Message& message) noexcept {
  const auto manifest = decode_manifest(message.manifest);
  return manifest && manifest->size > limits::kAnswer && message.is_truncated && !message.answer.empty();
}

}  // namespace quorumor
