#include "wire/first_frame.h"

#include "base/assert.h"
#include "crypto/primitives/hash.h"

namespace quorumor {
namespace {

constexpr std::size_t kHead = 8;  // the message's size
static_assert(limits::kStreamUnauthenticated % kFirstFrameUnit == 0);

AeadKey key_of(const ClusterId& cluster, bool from_server, const ByteArray<32>& exporter) noexcept {
  AeadKey key = AeadKey::zeroed();
  const std::byte role{from_server};
  keyed_hash(key.bytes(), exporter, "quorumor first frame", {cluster, Bytes(&role, 1)});
  return key;
}

}  // namespace

void append_first_frame(const StreamMessage& message, const ClusterId& cluster, bool from_server,
                        const ByteArray<32>& exporter, ByteVector& out) {
  ByteVector framed;
  append_stream_message(message, framed);
  const Bytes inner = Bytes(framed).subspan(sizeof(std::uint32_t));
  const std::size_t needed = kHead + inner.size() + kAeadTag;
  const std::size_t size = (needed + kFirstFrameUnit - 1) / kFirstFrameUnit * kFirstFrameUnit;
  QUORUMOR_ASSERT(size <= limits::kStreamUnauthenticated);
  ByteVector plain(size - kAeadTag);
  store_le<std::uint64_t>(plain.data(), inner.size());
  std::memcpy(plain.data() + kHead, inner.data(), inner.size());

  const std::size_t at = out.size();
  out.resize(at + sizeof(std::uint32_t) + size);
  store_le<std::uint32_t>(out.data() + at, static_cast<std::uint32_t>(size));
  const AeadKey key = key_of(cluster, from_server, exporter);
  aead_seal(Suite::chacha20_poly1305, MutableBytes(out).subspan(at + sizeof(std::uint32_t)), plain, {}, Nonce96{},
            key.bytes());
}

std::optional<Bytes> open_first_frame(Bytes frame, const ClusterId& cluster, bool from_server,
                                      const ByteArray<32>& exporter, std::vector<std::uint64_t>& storage) {
  if (frame.empty() || frame.size() % kFirstFrameUnit != 0 || frame.size() > limits::kStreamUnauthenticated) {
    return std::nullopt;
  }
  const std::size_t plain_size = frame.size() - kAeadTag;
  storage.resize(plain_size / sizeof(std::uint64_t));
  const MutableBytes plain = std::as_writable_bytes(std::span(storage));
  const AeadKey key = key_of(cluster, from_server, exporter);
  if (!aead_open(Suite::chacha20_poly1305, plain, frame, {}, Nonce96{}, key.bytes())) return std::nullopt;
  const std::uint64_t size = load_le<std::uint64_t>(plain.data());
  if (size > plain_size - kHead) return std::nullopt;
  return Bytes(plain).subspan(kHead, static_cast<std::size_t>(size));
}

}  // namespace quorumor
