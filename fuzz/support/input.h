// How the targets read their inputs.
#pragma once

#include "base/bytes.h"

#include <array>

namespace quorumor::fuzz {

// Takes the first byte of `input`, which says which of `count` decoders gets the rest: '0' the first, '1' the second
// and so on, so that `(printf 3; cat FILE) > fuzz/corpus/files/NAME` makes a seed. Other bytes mean one of them too.
inline std::size_t choose(Bytes& input, std::size_t count) {
  if (input.empty()) return 0;
  const auto first = std::to_integer<unsigned char>(input.front());
  input = input.subspan(1);
  return static_cast<unsigned char>(first - '0') % count;
}

// The bytes with their last 32 replaced by `checksum_of` all before: what nobody finds by chance.
template <class ChecksumOf>
ByteVector with_checksum(Bytes bytes, ChecksumOf checksum_of) {
  constexpr std::size_t kChecksum = 32;
  ByteVector out = to_vector(bytes);
  if (out.size() < kChecksum) return out;
  const Bytes body = Bytes(out).first(out.size() - kChecksum);
  const ByteArray<kChecksum> checksum = checksum_of(body);
  std::copy(checksum.begin(), checksum.end(), out.end() - kChecksum);
  return out;
}

}  // namespace quorumor::fuzz
