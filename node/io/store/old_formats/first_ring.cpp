#include "node/io/store/old_formats/first_ring.h"

#include "base/magics.h"
#include "crypto/primitives/container.h"
#include "pki/files/file.h"

namespace quorumor {
namespace {

constexpr std::string_view kFirstRingDomain = "quorumor ring";
constexpr std::size_t kFirstEntrySkipped = 32, kFirstLinkSkipped = 8 + 32 + 32 + 8 + 4;

void copy_ring_entries(Reader& in, Writer& out) {
  const std::uint8_t live = in.u8(), retired = in.u8();
  out.u8(live);
  out.u8(retired);
  for (int i = 0; i < live + retired; ++i) {
    out.bytes16(in.bytes16());
    out.raw(in.raw(sizeof(Signature)));
    out.bytes16(in.bytes16());
    in.raw(kFirstEntrySkipped);
    const std::uint8_t has_key = in.u8();
    out.u8(has_key);
    if (has_key != 0) out.raw(in.raw(32));
  }
}

void copy_ring_links(Reader& in, Writer& out) {
  std::vector<Bytes> contents;
  for (int left = in.u8(); left > 0; --left) {
    in.raw(kFirstLinkSkipped);
    if (const Bytes content = in.bytes16(); !content.empty()) contents.push_back(content);
  }
  out.u8(static_cast<std::uint8_t>(contents.size()));
  for (const Bytes content : contents) out.bytes16(content);
}

}  // namespace

bool is_first_ring(Bytes bytes) noexcept { return as_text(bytes).starts_with(kFirstRingMagic); }

// Rewrites the bytes in today's layout, so that Keyring::deserialize makes all checks.
Result<Keyring, RingError> decode_stored_ring(const ClusterId& cluster, Bytes bytes) {
  if (!is_first_ring(bytes)) return Keyring::deserialize(cluster, bytes);
  if (bytes.size() > kRingBytesMax) return RingError::damaged;
  ContainerReader in(bytes, kFirstRingDomain);
  WipedBytes converted{ByteVector(bytes.size())};  // it is never longer
  ContainerWriter out(converted.view(), kRingMagic);
  out.raw(in.raw(sizeof(ClusterId) + sizeof(std::uint64_t)));  // with the floor
  copy_ring_entries(in, out);
  copy_ring_links(in, out);
  out.raw(in.raw(in.left()));  // the retirement
  if (!in.finish()) return RingError::damaged;
  const std::size_t size = out.close(kFirstRingDomain);
  return Keyring::deserialize(cluster, converted.view().first(size));
}

}  // namespace quorumor
