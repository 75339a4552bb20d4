#include "services/payloads/content.h"

#include "base/assert.h"

namespace quorumor {
namespace {

Digest hash_leaf(Bytes chunk) noexcept { return hash("quorumor chunk", {chunk}); }
Digest hash_pair(Bytes left, Bytes right) noexcept { return hash("quorumor chunk pair", {left, right}); }

Bytes sibling_at(Bytes proof, std::size_t level) noexcept {
  return proof.subspan(level * sizeof(Digest), sizeof(Digest));
}

Digest hash_root(std::uint32_t size, const Digest& top) noexcept {
  ByteArray<sizeof size> encoded{};
  store_le(encoded.data(), size);
  return hash("quorumor payload", {encoded, top});
}

}  // namespace

PayloadContent::PayloadContent(Payload whole) : bytes_(std::move(whole)) {
  QUORUMOR_ASSERT(bytes_ && !bytes_->empty() && bytes_->size() <= limits::kLargePayload);
  manifest_.size = static_cast<std::uint32_t>(bytes_->size());
  const std::size_t count = chunk_count(manifest_.size);
  chunks_ = ChunkSet::first(count);
  nodes_.resize(2 * leaves());
  for (std::size_t i = 0; i < count; ++i) nodes_[leaves() + i] = hash_leaf(chunk(i));
  for (std::size_t i = leaves() - 1; i > 0; --i) nodes_[i] = hash_pair(nodes_[2 * i], nodes_[2 * i + 1]);
  manifest_.root = hash_root(manifest_.size, nodes_[1]);
}

Bytes PayloadContent::chunk(std::size_t index) const noexcept {
  return bytes_of(bytes_).subspan(index * limits::kChunk, chunk_size(manifest_.size, index));
}

// The sibling of node i is i ^ 1, and its parent is i / 2.
ByteVector PayloadContent::proof(std::size_t index) const {
  ByteVector out;
  out.reserve(proof_size(manifest_.size));
  for (std::size_t i = leaves() + index; i > 1; i /= 2) {
    out.insert(out.end(), nodes_[i ^ 1U].begin(), nodes_[i ^ 1U].end());
  }
  return out;
}

bool PayloadContent::verify(std::size_t index, Bytes chunk, Bytes proof) const noexcept {
  const std::size_t size = manifest_.size;
  if (index >= chunk_count(size) || chunk.size() != chunk_size(size, index) || proof.size() != proof_size(size)) {
    return false;
  }
  Digest node = hash_leaf(chunk);
  for (std::size_t i = leaves() + index, level = 0; i > 1; i /= 2, ++level) {
    node = i % 2 == 0 ? hash_pair(node, sibling_at(proof, level)) : hash_pair(sibling_at(proof, level), node);
  }
  return hash_root(manifest_.size, node) == manifest_.root;
}

void PayloadContent::store(std::size_t index, Bytes chunk, Bytes proof) {
  if (!writable_) {
    bytes_ = writable_ = std::make_shared<std::string>(manifest_.size, '\0');
    nodes_.resize(2 * leaves());
  }
  std::memcpy(writable_->data() + index * limits::kChunk, chunk.data(), chunk.size());
  for (std::size_t i = leaves() + index, level = 0; i > 1; i /= 2, ++level) {
    std::ranges::copy(sibling_at(proof, level), nodes_[i ^ 1U].begin());
  }
  chunks_.add(index);
}

}  // namespace quorumor
