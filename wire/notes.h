// Short items that services attach to pings and acks, so that they need no datagram of their own.
//
//   {tag u8 | size u8 | bytes} ...      tags ascending, each at most once
//
// Readers skip unknown tags. On the wire the notes are padded to 8 bytes and have no other overhead.
#pragma once

#include "base/bytes.h"

#include <algorithm>

namespace quorumor {

enum class NoteTag : std::uint8_t { coordinate = 1, view = 2, tree_ids = 3, view_state = 4 };  // wire values

class Notes {
 public:
  static constexpr std::size_t kBytesMax = 192;
  static constexpr std::size_t kOverhead = 2;  // of each note

  bool empty() const noexcept { return size_ == 0; }
  void clear() noexcept { size_ = 0; }
  Bytes bytes() const noexcept { return Bytes(bytes_).first(size_); }

  // Empty if there is no such note. The view is valid until this object changes.
  Bytes find(NoteTag tag) const noexcept {
    const std::size_t at = place_of(tag);
    return at < size_ && tag_at(at) == tag ? bytes().subspan(at + kOverhead, size_at(at)) : Bytes{};
  }

  // False if the note is empty, does not fit, or its tag is taken.
  bool add(NoteTag tag, Bytes note) noexcept {
    const std::size_t size = kOverhead + note.size();
    if (note.empty() || size > kBytesMax - size_ || !find(tag).empty()) return false;
    std::byte* const at = bytes_.data() + place_of(tag);
    std::copy_backward(at, bytes_.data() + size_, bytes_.data() + size_ + size);
    at[0] = static_cast<std::byte>(tag);
    at[1] = static_cast<std::byte>(note.size());
    std::copy(note.begin(), note.end(), at + kOverhead);
    size_ += size;
    return true;
  }

  // False unless `encoded` is what `bytes` returns for at least one note.
  bool assign(Bytes encoded) noexcept {
    clear();
    if (encoded.empty() || encoded.size() > kBytesMax) return false;
    int last_tag = -1;
    for (Bytes rest = encoded; !rest.empty();) {
      if (rest.size() < kOverhead) return false;
      const int tag = std::to_integer<int>(rest[0]);
      const auto size = std::to_integer<std::size_t>(rest[1]);
      if (tag <= last_tag || size == 0 || size > rest.size() - kOverhead) return false;
      last_tag = tag;
      rest = rest.subspan(kOverhead + size);
    }
    std::copy(encoded.begin(), encoded.end(), bytes_.begin());
    size_ = encoded.size();
    return true;
  }

 private:
  NoteTag tag_at(std::size_t at) const noexcept { return static_cast<NoteTag>(bytes_[at]); }
  std::size_t size_at(std::size_t at) const noexcept { return std::to_integer<std::size_t>(bytes_[at + 1]); }
  // The offset of the first note whose tag is not less than `tag`.
  std::size_t place_of(NoteTag tag) const noexcept {
    std::size_t at = 0;
    while (at < size_ && tag_at(at) < tag) at += kOverhead + size_at(at);
    return at;
  }

  ByteArray<kBytesMax> bytes_{};
  std::size_t size_ = 0;
};

}  // namespace quorumor
