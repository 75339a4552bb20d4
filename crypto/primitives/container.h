// The frame of a checksummed file: magic 6 | body | BLAKE2b-256 of both. Each kind of file has its own hash domain, so
// one kind is never accepted as another. The checksum detects damage; it does not authenticate.
#pragma once

#include "base/assert.h"
#include "base/codec.h"
#include "crypto/primitives/hash.h"

namespace quorumor {

inline constexpr std::size_t kMagicBytes = 6;
inline constexpr std::size_t kContainerOverhead = kMagicBytes + sizeof(Digest);

// Writes the magic; the caller writes the body and calls close().
class ContainerWriter : public Writer {
 public:
  ContainerWriter(MutableBytes out, std::string_view magic) noexcept : Writer(out) { raw(as_bytes(magic)); }
  // Appends the checksum and returns the size of the file. Requires: everything fits.
  std::size_t close(std::string_view domain) noexcept {
    raw(hash(domain, {finish()}));
    QUORUMOR_ASSERT(!failed());
    return finish().size();
  }
};

// Reads the body. If the checksum is wrong, the reader has failed and the magic is empty.
class ContainerReader : public Reader {
 public:
  ContainerReader(Bytes file, std::string_view domain) noexcept
      : Reader(checked(file, domain)), magic_(as_text(raw(kMagicBytes))) {}
  std::string_view magic() const noexcept { return magic_; }

 private:
  static Bytes checked(Bytes file, std::string_view domain) noexcept {
    if (file.size() < kContainerOverhead) return {};
    const Bytes content = file.first(file.size() - sizeof(Digest));
    return equal(hash(domain, {content}), file.last(sizeof(Digest))) ? content : Bytes{};
  }
  std::string_view magic_;
};

}  // namespace quorumor
