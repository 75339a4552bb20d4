// Builds the frames of a stream from bytes that a fuzzer has chosen.
#pragma once

#include "crypto/primitives/aead.h"
#include "wire/first_frame.h"

namespace quorumor::fuzz {

inline ByteVector with_length(Bytes frame) {
  ByteVector out(sizeof(std::uint32_t) + frame.size());
  store_le(out.data(), static_cast<std::uint32_t>(frame.size()));
  std::ranges::copy(frame, out.begin() + sizeof(std::uint32_t));
  return out;
}

// With its length. Empty if the message is too long for a first frame.
inline ByteVector sealed_first_frame(const StreamMessage& message, const ClusterId& cluster, bool from_server,
                                     const ByteArray<32>& exporter) {
  ByteVector out;
  if (stream_message_size(message) + sizeof(std::uint64_t) + kAeadTag <= limits::kStreamUnauthenticated) {
    append_first_frame(message, cluster, from_server, exporter, out);
  }
  return out;
}

}  // namespace quorumor::fuzz
