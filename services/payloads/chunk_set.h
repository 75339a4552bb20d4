// A set of the chunks of one payload. Every operation takes constant time and allocates nothing.
#pragma once

#include "wire/limits.h"

#include <algorithm>
#include <array>
#include <bit>

namespace quorumor {

constexpr std::size_t chunk_count(std::size_t size) noexcept { return (size + limits::kChunk - 1) / limits::kChunk; }
// Requires: index < chunk_count(size).
constexpr std::size_t chunk_size(std::size_t size, std::size_t index) noexcept {
  return std::min(limits::kChunk, size - index * limits::kChunk);
}

// Every index must be less than kChunksMax.
class ChunkSet {
 public:
  static constexpr std::size_t kChunksMax = chunk_count(limits::kLargePayload);

  // The chunks 0 to count - 1.
  static ChunkSet first(std::size_t count) noexcept {
    ChunkSet set;
    std::fill_n(set.words_, count / kBits, ~std::uint64_t{0});
    if (count % kBits != 0) set.words_[count / kBits] = bit(count) - 1;
    return set;
  }
  // Chunk i is bit i % 8 of byte i / 8. Requires: at most kChunksMax / 8 bytes.
  static ChunkSet of_bitmap(Bytes bitmap) noexcept {
    ChunkSet set;
    std::ranges::copy(bitmap, std::as_writable_bytes(std::span(set.words_)).begin());
    return set;
  }
  Bytes bitmap(std::size_t count) const noexcept { return std::as_bytes(std::span(words_)).first((count + 7) / 8); }

  bool has(std::size_t index) const noexcept { return (words_[index / kBits] & bit(index)) != 0; }
  void add(std::size_t index) noexcept { words_[index / kBits] |= bit(index); }
  void remove(std::size_t index) noexcept { words_[index / kBits] &= ~bit(index); }
  bool empty() const noexcept { return *this == ChunkSet{}; }
  std::size_t size() const noexcept {
    std::size_t count = 0;
    for (const std::uint64_t word : words_) count += ones(word);
    return count;
  }
  // The chunk that has `rank` smaller ones in the set. Requires: rank < size().
  std::size_t at(std::size_t rank) const noexcept {
    std::size_t i = 0;
    for (; rank >= ones(words_[i]); ++i) rank -= ones(words_[i]);
    std::uint64_t word = words_[i];
    for (; rank > 0; --rank) word &= word - 1;
    return i * kBits + static_cast<std::size_t>(std::countr_zero(word));
  }
  // The bytes that these chunks have in a payload of this size.
  std::size_t bytes(std::size_t payload_size) const noexcept {
    const std::size_t last = chunk_count(payload_size) - 1;
    return size() * limits::kChunk - (has(last) ? limits::kChunk - chunk_size(payload_size, last) : 0);
  }

  friend ChunkSet operator|(ChunkSet a, const ChunkSet& b) noexcept {
    for (std::size_t i = 0; i < kWords; ++i) a.words_[i] |= b.words_[i];
    return a;
  }
  friend ChunkSet operator&(ChunkSet a, const ChunkSet& b) noexcept {
    for (std::size_t i = 0; i < kWords; ++i) a.words_[i] &= b.words_[i];
    return a;
  }
  friend ChunkSet operator-(ChunkSet a, const ChunkSet& b) noexcept {
    for (std::size_t i = 0; i < kWords; ++i) a.words_[i] &= ~b.words_[i];
    return a;
  }
  friend bool operator==(const ChunkSet& a, const ChunkSet& b) noexcept {
    return std::memcmp(a.words_, b.words_, sizeof a.words_) == 0;
  }

 private:
  static constexpr std::size_t kBits = 64, kWords = kChunksMax / kBits;
  static std::uint64_t bit(std::size_t index) noexcept { return std::uint64_t{1} << (index % kBits); }
  static std::size_t ones(std::uint64_t word) noexcept { return static_cast<std::size_t>(std::popcount(word)); }

  std::uint64_t words_[kWords] = {};
};

}  // namespace quorumor
