#include "fuzz/conversation/variations.h"

#include "base/codec.h"
#include "mutations.h"

#include <algorithm>
#include <vector>

namespace quorumor::fuzz {
namespace {

bool is_small_byte(std::byte value) { return value < std::byte{8}; }

std::uint64_t number_in(Bytes field) {
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < field.size(); ++i) number |= std::to_integer<std::uint64_t>(field[i]) << 8 * i;
  return number;
}

void put_number(MutableBytes field, std::uint64_t value) {
  ByteArray<8> number{};
  store_le(number.data(), value);
  std::copy_n(number.begin(), field.size(), field.begin());
}

// Changes the size, or a number of 1, 2, 4 or 8 bytes. Headers come first, so early places are preferred.
void vary_header(ByteVector& bytes, Draw& draw) {
  if (bytes.empty() || draw.below(8) == 0) {
    return bytes.resize(draw.below(2) == 0 ? draw.below(bytes.size() + 1) : bytes.size() + 1 + draw.below(32));
  }
  const MutableBytes rest = MutableBytes(bytes).subspan(draw.below(1 + draw.below(bytes.size())));
  const MutableBytes field = rest.first(std::min(rest.size(), std::size_t{1} << draw.below(4)));
  put_number(field, changed(number_in(field), draw));
}

void vary_any_bit(ByteVector& bytes, Draw& draw) {
  const std::size_t bit = draw.below(8 * bytes.size());
  bytes[bit / 8] ^= std::byte{1} << bit % 8;
}

// Counts, indexes and enums are small, and most bytes of a digest or a signature are not. A zero after a small byte is
// probably an upper part of the same number, and makes it likelier that this is a number at all. Late places
// are preferred, because `vary_header` seldom reaches them.
void vary_small_number(ByteVector& bytes, Draw& draw) {
  const auto is_zero = [&bytes](std::size_t at) { return at < bytes.size() && bytes[at] == std::byte{}; };
  std::vector<std::size_t> places;
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    const bool is_upper_part = at > 0 && is_zero(at) && is_small_byte(bytes[at - 1]);
    if (is_small_byte(bytes[at]) && !is_upper_part) places.insert(places.end(), is_zero(at + 1) ? 4 : 1, at);
  }
  if (places.empty()) return vary_any_bit(bytes, draw);
  constexpr std::array kSteps{1, -1, 2, 8, 128};
  std::byte& number = bytes[places[places.size() - 1 - draw.below(1 + draw.below(places.size()))]];
  number = static_cast<std::byte>(std::to_integer<int>(number) + kSteps[draw.below(kSteps.size())]);
}

// Cuts off a digest, a signature or data at the end, where every change has the same effect.
MutableBytes without_opaque_end(MutableBytes bytes) {
  constexpr std::size_t kOpaqueMin = 32;
  std::size_t end = bytes.size();
  while (end >= 2 && !std::ranges::all_of(bytes.subspan(end - 2, 2), is_small_byte)) --end;
  return end >= 2 && bytes.size() - end >= kOpaqueMin ? bytes.first(end) : bytes;
}

// Keeps the start, which names the exchange, and makes a new combination of the last numbers.
void vary_last_fields(ByteVector& bytes, Draw& draw) {
  const MutableBytes fields = without_opaque_end(bytes);
  for (std::byte& each : fields.last(1 + draw.below(std::min<std::size_t>(fields.size(), 8)))) {
    each = static_cast<std::byte>(draw.below(3));
  }
}

// Resizes the last field together with its length, so that the message still decodes.
void vary_last_length(ByteVector& bytes, Draw& draw) {
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    for (const std::size_t width : {4U, 2U, 1U}) {
      const std::size_t start = at + width;
      if (start >= bytes.size() || number_in(Bytes(bytes).subspan(at, width)) != bytes.size() - start) continue;
      const std::size_t before = bytes.size() - start;
      const std::size_t length = draw.below(2) == 0 ? before - 1 + 2 * draw.below(2) : draw.below(2 * before);
      put_number(MutableBytes(bytes).subspan(at, width), length);
      return bytes.resize(start + length);
    }
  }
  vary_small_number(bytes, draw);
}

}  // namespace

ByteVector varied(Bytes bytes, std::size_t series, std::uint64_t seed) {
  constexpr std::array kChanges{vary_header, vary_any_bit, vary_small_number, vary_last_fields, vary_last_length};
  Draw draw(seed + (std::uint64_t{series} << 32));
  ByteVector out = to_vector(bytes);
  kChanges[out.empty() ? 0 : series % kChanges.size()](out, draw);
  return out;
}

}  // namespace quorumor::fuzz
