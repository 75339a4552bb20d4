// Names a payload that is too large for a datagram (docs/protocol/events.md).
//
//   size u32 | root 32
#pragma once

#include "crypto/primitives/hash.h"
#include "wire/limits.h"

#include <algorithm>
#include <optional>

namespace quorumor {

struct Manifest {
  static constexpr std::size_t kEncodedSize = 4 + 32;

  std::uint32_t size = 0;  // 1 to limits::kLargePayload
  Digest root{};           // commits to the size and to the Merkle tree of the chunks
  friend bool operator==(const Manifest&, const Manifest&) = default;
};

inline ByteArray<Manifest::kEncodedSize> encode_manifest(const Manifest& manifest) noexcept {
  ByteArray<Manifest::kEncodedSize> out{};
  store_le(out.data(), manifest.size);
  std::ranges::copy(manifest.root, out.begin() + sizeof manifest.size);
  return out;
}

inline std::optional<Manifest> decode_manifest(Bytes bytes) noexcept {
  if (bytes.size() != Manifest::kEncodedSize) return std::nullopt;
  Manifest manifest;
  manifest.size = load_le<std::uint32_t>(bytes.data());
  std::ranges::copy(bytes.subspan(sizeof manifest.size), manifest.root.begin());
  if (manifest.size == 0 || manifest.size > limits::kLargePayload) return std::nullopt;
  return manifest;
}

}  // namespace quorumor
