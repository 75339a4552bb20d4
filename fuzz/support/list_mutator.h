// Makes a list longer or shorter by one element, and corrects its count: changes of single bytes hardly ever do both.
// For the layouts of base/codec.h, where a count (u8) stands before elements of one size, or before texts that each
// stand behind their length.
#pragma once

#include "message_mutator.h"

#include <algorithm>

namespace quorumor::fuzz {

// A target's Mutate. The first byte chooses a decoder, and stays.
inline std::size_t mutate_list(MutableBytes buffer, std::size_t size, Bytes, std::uint64_t seed) {
  static constexpr std::size_t kSizes[] = {7, 8, 16, 32};  // an address, a number, an id, a digest
  Draw draw(seed);
  if (size < 4 || draw.below(2) == 0) return 0;
  const std::size_t count = 1 + draw.below(size - 3), first = count + 1;
  const std::size_t text = 1 + std::to_integer<std::size_t>(buffer[first]);
  const std::size_t element = draw.below(2) == 0 ? text : kSizes[draw.below(std::size(kSizes))];
  if (first + element > size) return 0;
  const auto begin = buffer.begin() + static_cast<std::ptrdiff_t>(first);
  const auto second = begin + static_cast<std::ptrdiff_t>(element);
  const auto end = buffer.begin() + static_cast<std::ptrdiff_t>(size);
  const auto counted = std::to_integer<unsigned>(buffer[count]);
  if (draw.below(4) == 0) {
    std::copy(second, end, begin);
    buffer[count] = static_cast<std::byte>(counted - 1);
    return size - element;
  }
  if (size + element > buffer.size()) return 0;
  std::copy_backward(begin, end, end + static_cast<std::ptrdiff_t>(element));
  buffer[count] = static_cast<std::byte>(counted + 1);
  return size + element;
}

}  // namespace quorumor::fuzz
