// What mutators of messages share, for datagrams (message_mutator.cpp) and streams (stream_mutator.cpp): values that
// decide something, changed rumors, and changed words of the encoding as Cap'n Proto reads it.
#pragma once

#include "message_mutator.h"

#include <algorithm>
#include <deque>

namespace quorumor::fuzz {

inline std::uint64_t changed(std::uint64_t value, Draw& draw) {
  switch (draw.below(8)) {
    case 0: return value + 1;
    case 1: return value - 1;
    case 2: return 0;
    case 3: return ~std::uint64_t{0};
    case 4: return std::uint64_t{1} << draw.below(64);
    case 5: return value + (std::uint64_t{1} << 16);              // a generation's time, one step on
    case 6: return value + (std::uint64_t{1} << draw.below(64));  // a time, from moments to centuries later
    default: return draw.next();
  }
}

// The layouts are packed, so a number may begin at any byte; ids are 16 bytes after the version. `other`: another
// record, whose id may be taken.
inline void change_record(ByteVector& record, Bytes other, Draw& draw) {
  if (record.size() < 17) return;
  if (draw.below(3) == 0) {
    if (other.size() >= 17) std::copy_n(other.begin() + 1, 16, record.begin() + 1);
    return;
  }
  std::byte* const at = record.data() + draw.below(record.size() - 7);
  store_le(at, changed(load_le<std::uint64_t>(at), draw));
}

// The same bytes as a rumor of another kind, cut or filled to a size that this kind may have.
inline void change_rumor_kind(Rumor& rumor, std::deque<ByteVector>& kept, Draw& draw) {
  ByteVector& record = kept.emplace_back(to_vector(rumor.content()));
  const Signature signature = rumor.signature();
  rumor.kind = static_cast<RumorKind>(1 + draw.below(kRumorKinds));
  const SizeRange sizes = content_size(rumor.kind);
  record.resize(std::clamp(record.size(), sizes.min, sizes.max));
  if (rumor.is_signed()) record = join_record(record, signature);
  rumor.record = record;
  if (rumor.kind != RumorKind::event) rumor.payload = {};
}

// `most`: how many may be there. `kept` holds what changed rumors view.
template <class Rumors>
void change_rumors(Rumors& rumors, const Rumors& others, std::size_t most, std::deque<ByteVector>& kept, Draw& draw) {
  const std::size_t what = draw.below(7);
  if (what == 0 && !others.empty() && rumors.size() < most) {
    rumors.push_back(others[draw.below(others.size())]);
    return;
  }
  if (rumors.empty()) return;
  const std::size_t at = draw.below(rumors.size());
  if (what == 1) {
    rumors.erase(rumors.begin() + static_cast<std::ptrdiff_t>(at));
  } else if (what == 2 && rumors.size() < most) {
    rumors.push_back(Rumor(rumors[at]));
  } else if (what == 3) {
    std::swap(rumors[at], rumors.front());
  } else if (what == 4) {
    change_rumor_kind(rumors[at], kept, draw);
  } else {
    kept.push_back(to_vector(rumors[at].record));
    change_record(kept.back(), rumors[draw.below(rumors.size())].record, draw);
    rumors[at].record = kept.back();
  }
}

// Points at any word of this segment, or of the next one, which no message here has; seldom twice far.
inline std::uint64_t far_pointer(std::size_t words, Draw& draw) {
  const std::uint64_t is_double = draw.below(8) == 0 ? 4 : 0;
  return 2 | is_double | std::uint64_t{draw.below(words)} << 3 | std::uint64_t{draw.below(2)} << 32;
}

// Bits 0 and 1 of a pointer: struct, list, far, other; then 30 bits of offset; then sizes.
inline void change_pointer(MutableBytes plain, Draw& draw) {
  if (plain.size() < 8) return;
  std::byte* const at = plain.data() + draw.below(plain.size() / 8) * 8;
  std::uint64_t word = load_le<std::uint64_t>(at);
  switch (draw.below(7)) {
    case 0: word ^= 1 + draw.below(3); break;
    case 1: word += 4; break;
    case 2: word -= 4; break;
    case 3: word += std::uint64_t{1} << (32 + draw.below(32)); break;
    case 4: word = far_pointer(plain.size() / 8, draw); break;
    case 5: word = 0; break;                                                                  // nothing is there
    default: word = load_le<std::uint64_t>(plain.data() + draw.below(plain.size() / 8) * 8);  // aliases another one
  }
  store_le(at, word);
}

}  // namespace quorumor::fuzz
