// The bytes of one payload with their Merkle tree, whole or in part (docs/protocol/events.md).
//
//   leaf = hash("quorumor chunk", chunk)          missing leaves up to a power of two are 32 zero bytes
//   node = hash("quorumor chunk pair", left, right)
//   root = hash("quorumor payload", size u32, top node)
//
// The root fixes the size, and so the depth of the tree and the length of each chunk. A proof is the siblings on the
// path from a leaf to the top. So each chunk is checked alone, and its proof is all that is needed to pass it on.
#pragma once

#include "base/payload.h"
#include "services/payloads/chunk_set.h"
#include "wire/manifest.h"

namespace quorumor {

// In bytes. Requires: size > 0.
constexpr std::size_t proof_size(std::size_t size) noexcept {
  return sizeof(Digest) * static_cast<std::size_t>(std::countr_zero(std::bit_ceil(chunk_count(size))));
}

class PayloadContent {
 public:
  // Shares the bytes. Requires: 1 to limits::kLargePayload bytes.
  explicit PayloadContent(Payload whole);
  // Has no chunks yet. Memory is allocated at the first verified chunk.
  explicit PayloadContent(const Manifest& manifest) noexcept : manifest_(manifest) {}

  const Manifest& manifest() const noexcept { return manifest_; }
  const ChunkSet& chunks() const noexcept { return chunks_; }
  Payload whole() const noexcept { return is_complete() ? bytes_ : nullptr; }
  bool is_complete() const noexcept { return chunks_ == ChunkSet::first(chunk_count(manifest_.size)); }

  // These two require: chunks().has(index).
  Bytes chunk(std::size_t index) const noexcept;
  ByteVector proof(std::size_t index) const;

  // True if this is the payload's chunk at that index.
  bool verify(std::size_t index, Bytes chunk, Bytes proof) const noexcept;
  // Requires: the chunk is verified, and new.
  void store(std::size_t index, Bytes chunk, Bytes proof);

 private:
  std::size_t leaves() const noexcept { return std::bit_ceil(chunk_count(manifest_.size)); }

  Manifest manifest_;
  ChunkSet chunks_;
  Payload bytes_;
  std::shared_ptr<std::string> writable_;  // the same buffer, if the payload is fetched
  std::vector<Digest> nodes_;              // node 1 is the top; node i has the children 2i and 2i + 1
};

}  // namespace quorumor
